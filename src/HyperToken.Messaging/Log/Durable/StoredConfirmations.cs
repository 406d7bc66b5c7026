using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Keepers;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The confirmations of one stream that nodes have found in their files. A subscription may have started from an empty or an old file,
/// and its saves then replace the better cursors. So these travel with the stream: a reader that learns of a message also learns whether
/// it has confirmed that message.
/// </summary>
internal sealed class StoredConfirmations
{
    private const int MaxSubscriptions = 256, MaxRanges = 2048;

    /// <summary>Long enough for nodes that start together to meet. Until then, a cursor that agrees may still be replaced.</summary>
    private static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ulong, (uint Generation, RangeSet Finished)> _bySubscription = [];

    /// <summary>Without these, members would keep handing each other the confirmations that they have pruned.</summary>
    private readonly Dictionary<ulong, (uint Generation, RangeSet Finished)> _pruned = [];
    private Instant _keptUntil;

    public bool IsEmpty => _bySubscription.Count == 0;

    /// <summary>Shares the ranges that fit into an inventory among the subscriptions.</summary>
    public IEnumerable<StreamConfirmation> All => _bySubscription.Select(each => new StreamConfirmation
    {
        Subscription = each.Key,
        Generation = each.Value.Generation,
        Finished = { each.Value.Finished.Bounds.Take(2 * (MaxRanges / _bySubscription.Count)) },
    });

    /// <summary>Returns the messages that a subscription has finished with, unless an operator has rewound or deleted it since.</summary>
    public RangeSet FinishedBy(CursorName name, uint generation) =>
        !IsEmpty && _bySubscription.TryGetValue(IdOf(name), out var known) && known.Generation >= generation
            ? known.Finished
            : new RangeSet();

    public void Add(Cursor cursor, CursorStream saved, Instant now) =>
        Add(IdOf(cursor.Name), cursor.Generation, SavedTrack.SettledOf(saved, cursor), now);

    public void Add(StreamConfirmation confirmation, Instant now) =>
        Add(confirmation.Subscription, confirmation.Generation, RangeSet.Of(confirmation.Finished), now);

    /// <summary>Drops the confirmations that the present cursors have taken over.</summary>
    public void Prune(DurableStream stream, Instant now)
    {
        if (IsEmpty || now < _keptUntil)
            return;

        var id = stream.Id.ToBytes();
        _keptUntil = now + MinLifetime;
        foreach (var cursor in stream.Topic.Cursors.Select(copy => copy.Cursor))
        {
            var finished = SavedTrack.FinishedOf(cursor.Streams.FirstOrDefault(saved => saved.Stream == id));
            if (FinishedBy(cursor.Name, cursor.Generation).Except(finished).IsEmpty
                && _bySubscription.Remove(IdOf(cursor.Name), out var pruned) && _pruned.Count < MaxSubscriptions)
                _pruned[IdOf(cursor.Name)] = pruned;
        }
    }

    private static ulong IdOf(CursorName name) => Placement.RankOf($"{name.Topic}\n{name.Name}", name.IsGroup ? "\n" : name.Node);

    private void Add(ulong subscription, uint generation, RangeSet finished, Instant now)
    {
        if (_pruned.TryGetValue(subscription, out var pruned)
            && generation <= pruned.Generation && finished.Except(pruned.Finished).IsEmpty)
            return;

        var isKnown = _bySubscription.TryGetValue(subscription, out var known);
        if (finished.IsEmpty || (isKnown ? generation < known.Generation : _bySubscription.Count == MaxSubscriptions))
            return;

        _bySubscription[subscription] = (generation, isKnown && generation == known.Generation ? finished.Union(known.Finished) : finished);
        if (!isKnown)
            _keptUntil = now + MinLifetime;
    }
}
