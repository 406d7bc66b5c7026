using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Recognizes the messages of one origin that are older than the <see cref="SeenCache"/> remembers. Otherwise a peer on the way could
/// record a request, flood the cache, and have the request handled again.
/// </summary>
internal sealed class ReplayGuard
{
    /// <summary>A run of the origin has two: one for whole messages and one for chunks.</summary>
    private const int MaxIncarnations = 16;

    private readonly OrderedDictionary<ulong, Highest> _byIncarnation = [];

    /// <summary>Records a message that the cache does not have. Returns false if the cache may have forgotten it.</summary>
    /// <param name="message">A message or a chunk that its origin has written.</param>
    /// <param name="generation">The cache's <see cref="SeenCache.Generation"/>.</param>
    public bool TryAdd(EnvelopeBody message, long generation)
    {
        if (!_byIncarnation.TryGetValue(message.Incarnation, out var highest) && _byIncarnation.Count == MaxIncarnations)
            _byIncarnation.RemoveAt(0);

        highest = highest.In(generation);
        _byIncarnation[message.Incarnation] = highest with { Young = Math.Max(highest.Young, message.Sequence) };
        return message.Sequence > highest.Forgotten;
    }

    /// <summary>The highest sequence numbers up to the cache's younger generation, up to its older one, and before both.</summary>
    private readonly record struct Highest(long Generation, ulong Young, ulong Old, ulong Forgotten)
    {
        public Highest In(long generation) => (generation - Generation) switch
        {
            0 => this,
            1 => new Highest(generation, Young, Old: Young, Forgotten: Old),
            _ => new Highest(generation, Young, Old: Young, Forgotten: Young),
        };
    }
}
