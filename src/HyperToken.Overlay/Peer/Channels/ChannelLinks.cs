using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// Sends the frames of all channels over the peer's links. A frame waits here while its link opens, because only the link's hello says
/// whether the other peer knows channels. Where no link opens, <see cref="RoutedFrames"/> takes over.
/// </summary>
internal sealed class ChannelLinks(int maxLinks, RoutedFrames routed, PeerCounters counters)
{
    private const int MaxWaitingFrames = 1024;
    private const int MaxWaitingBytes = 2 << 20;
    private const int MaxDials = 1024;

    /// <summary>Twice the default time-out of a handshake. The host normally reports a failure earlier.</summary>
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(10);

    // In the order of their deadlines.
    private readonly OrderedDictionary<PeerId, Dial> _dials = [];

    // Both have an entry for an open link at most.
    private readonly Dictionary<PeerId, Instant> _lastUsed = [];
    private readonly Dictionary<PeerId, TimeSpan> _roundTrips = [];

    /// <summary>A carrier sends one frame to many leaves, and the host then encodes it once.</summary>
    private ChannelFrame? _latest;

    public Instant NextDeadline => _dials.Count == 0 ? Instant.Never : _dials.GetAt(0).Value.Deadline;

    /// <summary>The number of <see cref="Spared"/> links.</summary>
    public int SparedCount => Math.Min(maxLinks, _lastUsed.Count);

    /// <summary>The links to other participants that were used last. They do not count towards the <see cref="LinkBudget"/>.</summary>
    public IEnumerable<PeerId> Spared => _lastUsed.OrderByDescending(link => link.Value).Take(maxLinks).Select(link => link.Key);

    /// <summary>Whether a contact is known to have a release without channels.</summary>
    public static bool LacksChannels(Contact contact, PeerNeighbours network) =>
        network.HasLink(contact.Id) && !network.AbilitiesOf(contact.Id).HasFlag(LinkAbilities.Channels);

    /// <summary>Returns the round trip that the link's handshake has measured, or null.</summary>
    public TimeSpan? RoundTripTo(in PeerId id) => _roundTrips.TryGetValue(id, out var roundTrip) ? roundTrip : null;

    public void Send(Contact to, ChannelId channel, Frame content, Turn network)
    {
        if (!ReferenceEquals(_latest?.Content, content) || _latest.Channel != channel)
            _latest = new ChannelFrame(channel, content);

        if (network.Neighbours.HasLink(to.Id))
            SendOverLink(to, _latest, network);
        else if (routed.IsUndialable(to.Id, network.Now))
            SendWithoutLink(to, _latest, network);
        else
            WaitForLink(to, _latest, network);
    }

    /// <summary>Records that a frame between two participants has passed.</summary>
    public void MarkUsed(Contact participant, Turn network)
    {
        if (network.Neighbours.HasLink(participant.Id))
            _lastUsed[participant.Id] = network.Now;
    }

    public void OnSignal(PeerSignal signal, Turn network)
    {
        switch (signal)
        {
            case LinkOpened opened:
                OnOpened(opened, network);
                break;
            case LinkClosed closed:
                _lastUsed.Remove(closed.Contact.Id);
                _roundTrips.Remove(closed.Contact.Id);
                GiveUpDial(closed.Contact.Id, network);
                break;
            case SendFailed failed:
                GiveUpDial(failed.Contact.Id, network);
                break;
        }
    }

    public void Advance(Turn network)
    {
        while (NextDeadline <= network.Now)
            GiveUpDial(_dials.GetAt(0).Key, network);
    }

    private void SendOverLink(Contact to, ChannelFrame frame, Turn network)
    {
        if (!network.Neighbours.AbilitiesOf(to.Id).HasFlag(LinkAbilities.Channels))
        {
            network.Signal(new ChannelSendFailed(to, frame));
            return;
        }

        // A full queue of control frames would close the link, while every exchange of a channel survives a lost frame.
        if (frame.Payload is null && !network.Neighbours.HasRoomFor(to.Id, bytes: 0))
        {
            counters.ChannelFramesDropped++;
            return;
        }

        if (to.Mode == ContactMode.Server && !network.Neighbours.IsLeaf && !Meeting.Rendezvous.Handles(frame.Content))
            _lastUsed[to.Id] = network.Now;

        network.Send(to, frame);
    }

    private void SendWithoutLink(Contact to, ChannelFrame frame, Turn network)
    {
        if (!routed.TrySend(to, frame, network))
            network.Signal(new ChannelSendFailed(to, frame));
    }

    private void WaitForLink(Contact to, ChannelFrame frame, Turn network)
    {
        if (!_dials.TryGetValue(to.Id, out var dial) && _dials.Count < MaxDials)
        {
            dial = new Dial(to, network.Now + DialTimeout);
            _dials.Add(to.Id, dial);
            network.Signal(new LinkWanted(to));
        }

        if (dial is not { Frames.Count: < MaxWaitingFrames, Bytes: < MaxWaitingBytes })
        {
            counters.ChannelFramesDropped++;
            return;
        }

        dial.Frames.Add(frame);
        dial.Bytes += FrameCodec.LengthOf(frame);
    }

    private void OnOpened(LinkOpened opened, Turn network)
    {
        if (opened.RoundTrip is { } roundTrip)
            _roundTrips[opened.Contact.Id] = roundTrip;

        if (_dials.Remove(opened.Contact.Id, out var dial))
            dial.Frames.ForEach(frame => SendOverLink(dial.Contact, frame, network));
    }

    private void GiveUpDial(in PeerId id, Turn network)
    {
        if (!_dials.Remove(id, out var dial))
            return;

        routed.OnDialFailed(id, network.Now);
        dial.Frames.ForEach(frame => SendWithoutLink(dial.Contact, frame, network));
    }

    private sealed record Dial(Contact Contact, Instant Deadline)
    {
        public List<ChannelFrame> Frames { get; } = [];

        public int Bytes { get; set; }
    }
}
