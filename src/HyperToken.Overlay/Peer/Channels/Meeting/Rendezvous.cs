using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Meeting;

/// <summary>
/// Brings the participants of a channel together at its keepers, the servers closest to its id. A visit travels there hop by hop, and the
/// replies travel back. That takes open links, while a lookup would need a dozen handshakes for every visit.
/// </summary>
/// <param name="self">The peer.</param>
/// <param name="links">Sends the frames.</param>
/// <param name="random">The peer's source of randomness.</param>
/// <param name="counters">The counters to update.</param>
/// <param name="crowdOf">Returns the participants that this peer knows if a channel has many, and otherwise null.</param>
internal sealed class Rendezvous(
    PeerId self, ChannelLinks links, RandomSource random, PeerCounters counters, Func<ChannelId, IEnumerable<Contact>?> crowdOf)
{
    public const int Keepers = 5;

    /// <summary>A hop is chosen among this many, so that a repeated visit gets around a dead or hostile peer.</summary>
    public const int HopChoices = Keepers;

    /// <summary>A join takes only the nearest hops, which make its path shorter.</summary>
    public const int NearestHops = 3;

    /// <summary>Other keepers hand over the rest, and participants renew their records.</summary>
    private const int MaxHandOvers = 256;

    private readonly KeptParticipants _kept = new(self, counters);

    /// <summary>A neighbour passes on the visits of many others, each with up to five replies.</summary>
    private readonly PeerRateLimiter _limiter = new(burst: 4096, perSecond: 2000);

    /// <summary>A hand-over looks at every kept channel.</summary>
    private TokenBucket _handOvers = new(burst: 16, TimeSpan.FromSeconds(1));

    public Instant NextDeadline => _kept.NextExpiry;

    /// <summary>The number of channels for which this peer is a keeper.</summary>
    public int KeptCount => _kept.Count;

    public static bool Handles(Frame frame) => frame is VisitFrame or VisitReplyFrame;

    /// <summary>Begins a visit or passes it on. <see cref="ParticipantsNamed"/> signals bring its origin the replies.</summary>
    public void Route(ChannelId channel, VisitFrame visit, VisitPaths paths, Turn turn)
    {
        var key = channel.Key;
        Contact[] closest = [.. ClosestTo(key, int.MaxValue, turn)];
        var closer = Array.FindAll(closest, contact => key.CompareDistance(contact.Id, self) < 0);
        if (closer.Length < Keepers)
        {
            Keep(channel, visit, others: visit.IsCopy ? [] : closest[..Math.Min(Keepers - 1, closest.Length)], turn);
            return;
        }

        foreach (var hop in ChooseHops(closer, paths, turn))
            links.Send(hop, channel, visit, turn);
    }

    public void OnFrame(Contact from, ChannelId channel, Frame frame, Turn turn)
    {
        if (turn.Neighbours.IsLeaf || !_limiter.TrySpend(from.Id, turn.Now))
            counters.ChannelFramesDropped++;
        else if (frame is VisitReplyFrame reply)
            SendBack(channel, reply, turn);
        else if (frame is VisitFrame { Participants.Count: > 0, Path.Count: < VisitFrame.MaxHops } visit)
            OnVisit(channel, visit with { Path = [.. visit.Path, from.Id] }, turn);
    }

    /// <summary>Sends a server that is new, or may have restarted, the participants that it should keep.</summary>
    public void HandOverTo(Contact server, Turn turn)
    {
        var table = turn.Neighbours.Table;
        if (KeptCount == 0 || !Array.Exists(table.Closest(self, table.K), near => near.Id == server.Id) || !_handOvers.TryTake(turn.Now))
            return;

        foreach (var (channel, visit) in _kept.HandOvers(IsKeptThere, turn.Now).Take(MaxHandOvers))
            links.Send(server, channel, visit, turn);

        bool IsKeptThere(PeerId key) =>
            ClosestTo(key, Keepers, turn).Select(contact => contact.Id).Append(self).Count(id => key.CompareDistance(id, server.Id) < 0)
            < Keepers;
    }

    /// <summary>Sends all participants to the keepers that remain, because this peer has become a leaf.</summary>
    public void HandOverAll(Turn turn)
    {
        foreach (var (channel, visit) in _kept.HandOvers(_ => true, turn.Now).Take(MaxHandOvers))
        {
            foreach (var keeper in ClosestTo(channel.Key, count: 1, turn))
                links.Send(keeper, channel, visit with { IsCopy = false }, turn);
        }
    }

    public void Advance(Instant now) => _kept.Expire(now);

    private static IEnumerable<Contact> ClosestTo(PeerId key, int count, Turn turn) =>
        turn.Neighbours.Table.Closest(key, 2 * turn.Neighbours.Table.K, skipSuspects: true)
            .Where(contact => !ChannelLinks.LacksChannels(contact, turn.Neighbours))
            .Take(count);

    /// <summary>The visit's path ends with its sender here.</summary>
    private void OnVisit(ChannelId channel, VisitFrame visit, Turn turn)
    {
        // A popular channel must not overload its keepers. The participant that is closest to them still gets through.
        if (visit is { IsCopy: false, Purpose: not VisitPurpose.HandOver } && crowdOf(channel) is { } crowd)
            Reply(channel, visit, ParticipantSample.Choose(crowd, visit.Participants[0].Id, visit.Filter, random), further: 0, turn);
        else
            Route(channel, visit, new VisitPaths(random.Next(visit.Purpose == VisitPurpose.Join ? NearestHops : HopChoices), 1), turn);
    }

    /// <summary>Prefers open links.</summary>
    private static IEnumerable<Contact> ChooseHops(Contact[] closer, VisitPaths paths, Turn turn)
    {
        Contact[] linked = [.. closer.Where(contact => turn.Neighbours.HasLink(contact.Id)).Take(HopChoices)];
        var choices = linked.Length >= paths.Count ? linked : [.. linked.Union(closer).Take(HopChoices)];
        return Enumerable.Range(paths.First, paths.Count).Select(number => choices[number % choices.Length]);
    }

    private void Keep(ChannelId channel, VisitFrame visit, Contact[] others, Turn turn)
    {
        var named = ParticipantSample.Choose(_kept.Of(channel, turn.Now), visit.Participants[0].Id, visit.Filter, random);
        _kept.Add(channel, visit.Participants, visit.Lifetime, turn.Now);
        if (visit.Purpose == VisitPurpose.HandOver)
            turn.Signal(new ParticipantsNamed(channel, visit.Participants, FurtherReplies: null));
        else if (!visit.IsCopy || visit.Purpose == VisitPurpose.Join || named is not [])
            Reply(channel, visit, named, further: visit.Purpose == VisitPurpose.Join ? others.Length : 0, turn);

        var copy = visit with { IsCopy = true, Filter = visit.Filter.With(named) };
        foreach (var keeper in others)
            links.Send(keeper, channel, copy, turn);
    }

    private void Reply(ChannelId channel, VisitFrame visit, Contact[] named, int further, Turn turn) =>
        SendBack(channel, new VisitReplyFrame(named, visit.Path, further), turn);

    private void SendBack(ChannelId channel, VisitReplyFrame reply, Turn turn)
    {
        if (reply.Path is not [.., var previous])
            turn.Signal(new ParticipantsNamed(channel, reply.Participants, reply.FurtherReplies));
        else if (turn.Neighbours.Find(previous) is { } contact)
            links.Send(contact, channel, reply with { Path = [.. reply.Path.SkipLast(1)] }, turn);
        else
            counters.ChannelFramesDropped++;
    }
}

/// <summary>Chooses the next hops of a visit among the peers that lead to the keepers.</summary>
/// <param name="First">Any number. Consecutive ones choose different peers.</param>
/// <param name="Count">The number of hops, at most <see cref="Rendezvous.HopChoices"/>.</param>
internal readonly record struct VisitPaths(int First, int Count);
