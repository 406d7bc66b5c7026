using HyperToken.Links;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Publishing;

/// <summary>An element of a peer's stream: a pack with the links that the core has chosen for it, and the callers that wait for it.</summary>
internal sealed class OutgoingPack
{
    private readonly List<(Publication Publication, EnvelopeBody Message)> _callers = [];
    private int _isAnswered;

    /// <summary>A frame for each link. The frames of a pack share its bytes.</summary>
    public List<(ILink Link, BroadcastFrame Frame)> Copies { get; } = [];

    /// <summary>The number of contacts that get the pack, including those that have no link yet.</summary>
    public int SentTo { get; set; }

    /// <summary>Whether the stream is done with the pack.</summary>
    public bool IsAnswered => Volatile.Read(ref _isAnswered) != 0;

    public void AddCaller(Publication publication, EnvelopeBody message) => _callers.Add((publication, message));

    /// <summary>Reports to the callers that their messages are on their way.</summary>
    public void Succeed() => Answer(cause: null);

    /// <summary>Reports to the callers that the links may not have accepted the pack, unless they have heard otherwise.</summary>
    public void Fail(Exception cause) => Answer(cause);

    private void Answer(Exception? cause)
    {
        if (Interlocked.Exchange(ref _isAnswered, 1) != 0)
            return;

        foreach (var (publication, message) in _callers)
        {
            if (cause is null)
                publication.Succeed(message, SentTo);
            else
                publication.Fail(cause);
        }

        _callers.Clear();
    }
}
