namespace HyperToken.Messaging.Log;

/// <summary>Fetches messages of durable topics from the members that hold them: for a replica that lacks them, and for readers.</summary>
internal sealed class DurableFetcher(LogContext context, DurableMembers members, PageFetcher pages)
{
    private readonly HashSet<DurableStream> _incomplete = [];

    /// <summary>Whether every member of the cluster can be asked, so that a message which none of them has is lost.</summary>
    public bool ReachesAll => members.AllRespond;

    /// <inheritdoc cref="DurableMembers.AvailableOf"/>
    public RangeSet AvailableOf(DurableStream stream) => members.AvailableOf(stream);

    /// <summary>Asks the next member for a reader's hole, likely holders first. Returns false if all that respond lack it.</summary>
    public bool TryFill(DurableStream stream, Hole hole)
    {
        var next = members.All.Where(member => member.IsResponsive && !hole.LackingPeers.Contains(member.Peer))
            .MinBy(member => (!Holds(member, stream, hole.First), !stream.Topic.OtherReplicas.Contains(member)));
        if (next is not null)
            pages.FillFrom(next.Peer, hole);
        return next is not null;
    }

    /// <summary>Looks for the streams of which a replica lacks something.</summary>
    public void Review(DurableTopic topic)
    {
        foreach (var stream in topic.IsReplica ? topic.Streams : [])
        {
            if (!stream.IsSettledUpTo(stream.Last))
                _incomplete.Add(stream);
        }
    }

    /// <summary>Requests the next missing copies, unconfirmed messages first.</summary>
    public void Replicate()
    {
        foreach (var stream in _incomplete.Take(LogComponent.EntriesPerTurn).ToArray())
        {
            if (pages.IsFetching(stream))
                continue;
            if (!TryReplicate(stream))
                _incomplete.Remove(stream);
        }
    }

    /// <summary>Corrects a member's inventory that a request has shown to be out of date. A new one is on its way.</summary>
    public void OnLacking(LogPeer peer, Hole hole)
    {
        if (hole.Stream is DurableStream stream && members.Find(peer)?.HeldOf(stream) is { } held
            && held.EndOfRangeWith(hole.First) is { } last)
            held.Remove(hole.First, last);
    }

    private static bool Holds(DurableMember member, DurableStream stream, ulong number) =>
        member.CopyOf(stream.Topic).Held.GetValueOrDefault(stream)?.Contains(number, number) == true;

    private bool TryReplicate(DurableStream stream) => stream.Topic.IsReplica
        && ((stream.Topic.TakesHandOver && TryReplicate(stream, except: stream.Settled.Union(stream.Confirmed)))
            || (stream.Topic.TakesCopies && TryReplicate(stream, except: stream.Settled)));

    private bool TryReplicate(DurableStream stream, RangeSet except)
    {
        // Each new replica prefers another holder, because a holder limits what it sends to all of them together.
        var holders = members.All.Where(each => each.IsResponsive && each.CopyOf(stream.Topic).Held.ContainsKey(stream))
            .Where(each => stream.Topic.TakesCopies || !each.IsStaying)
            .OrderBy(each => (pages.IsFetchingFrom(each.Peer), each.Peer.Contact.Id.Prefix ^ context.Self.Id.Prefix));
        foreach (var member in holders)
        {
            // Recent messages are on their way from their publisher. But a member that drains cannot wait for that.
            var upTo = member.IsStaying ? Math.Max(stream.LastBeforeReplica, stream.LastAtTicks.Two) : stream.Last;
            if (member.HeldOf(stream).Between(1, upTo).Except(except).Ranges is not [var (first, last), ..])
                continue;
            var hole = new Hole(stream, first, Since: Instant.Zero, stream.GrewAt) { Last = last, IsHandOver = !member.IsStaying };
            pages.FillFrom(member.Peer, hole);
            return true;
        }

        return false;
    }
}
