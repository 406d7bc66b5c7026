using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <content>The frames that arrive over links.</content>
public sealed partial class PeerComponent
{
    /// <summary>Processes a frame that arrived over a link.</summary>
    /// <param name="from">The peer at the other end of the link.</param>
    /// <param name="frame">The frame.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <returns>
    /// The result. The host must close the link if it is <see cref="FrameVerdict.Malformed"/> or
    /// <see cref="FrameVerdict.Forged"/>.
    /// </returns>
    public FrameVerdict Receive(Contact from, Frame frame, Instant now, IPeerOutput output) => Receive(from, frame, LinkTrust.None, now, output);

    /// <summary>Processes a frame.</summary>
    internal FrameVerdict Receive(Contact from, Frame frame, LinkTrust trust, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(output);
        var turn = frame is PingFrame or PongFrame or FindNodeFrame or FindNodeReplyFrame ? QuietTurn(now, output) : BeginTurn(now, output);
        var believed = _verifier is null ? frame : _verifier.Check(from, frame, now);
        if (believed is null)
            return FrameVerdict.Forged;

        var verdict = Dispatch(from, believed, trust, turn);
        if (verdict == FrameVerdict.Malformed)
            return verdict;

        if (_signatures?.TakeDoubted(now) is { } origin)
            FetchRecord(origin, from, output);

        Counters.FramesReceived++;
        _broadcasts.Heard(from);
        _seenContacts.OnFrame(from, frame, isServer: Self.Mode == ContactMode.Server, turn);
        return verdict;
    }

    private FrameVerdict Dispatch(Contact from, Frame frame, LinkTrust trust, Turn turn)
    {
        switch (frame)
        {
            case BroadcastFrame broadcast:
                return DispatchPayload(from, broadcast, trust, turn);
            case PingFrame ping:
                turn.Send(from, new PongFrame(ping.Request));
                break;
            case PongFrame pong:
                turn.Signal(new PingAnswered(from, pong.Request));
                break;
            case FindNodeFrame { Request: FindNodeFrame.RecordRequest } find when _verifier?.Find(find.Target) is { } record:
                turn.Send(from, new FindNodeReplyFrame(find.Request, [record]));
                break;
            case FindNodeFrame find:
                if (_strategy.Mesh is null)
                    turn.Signal(new QueryReceived(from, find.Request, find.Target, find.Count));
                else
                    turn.Send(from, MeshLinks.AnswerTo(from, find, _neighbours));
                break;
            case FindNodeReplyFrame reply:
                turn.Signal(new QueryAnswered(from, reply.Request, reply.Contacts));
                _strategy.Mesh?.Want(reply.Contacts, turn);
                break;
            case RegisterFrame when !from.IsDialable && _strategy.TryStartRole():
                turn.Signal(new RoleStarted(_membership.Seeds, _strategy.Current, IsServer: true));
                turn.Signal(new RoleFrameReceived(from, frame));
                break;
            case RegisterFrame or RegisteredFrame or DetachFrame or AnnounceFrame or InviteFrame or CandidateFrame or ConfirmFrame when _strategy.HasRole:
                turn.Signal(new RoleFrameReceived(from, frame));
                break;
            case HelloFrame:
                _signatures?.Cluster?.OnSecondHello();
                break;
            case GoodbyeFrame:
                OnGoodbye(from, turn);
                break;
            default:
                return FeatureOf(frame)?.OnFrame(from, frame, turn) == false ? FrameVerdict.Malformed : FrameVerdict.Accepted;
        }

        return FrameVerdict.Accepted;
    }

    /// <summary>The link closes in order after a goodbye, so nothing else would tell a leaf that its supernode is gone.</summary>
    private void OnGoodbye(Contact from, Turn turn)
    {
        turn.Signal(new ContactFailed(from, Refused: true));
        if (_neighbours.Role is not { IsLeaf: true } role)
            return;

        // The next broadcast may come before the role has published the change.
        _neighbours.Role = role.WithoutSupernode(from.Id);
        turn.Signal(new RoleFrameReceived(from, GoodbyeFrame.Instance));
        _broadcasts.OnSupernodeLeft(from, turn);
    }

    /// <summary>Asks a neighbour and the peers around an id for its record. The verifier keeps the newest that they answer with.</summary>
    private void FetchRecord(in PeerId id, Contact neighbour, IPeerOutput output)
    {
        output.Send(neighbour, new FindNodeFrame(FindNodeFrame.RecordRequest, id, Count: 1));
        _lookups.Start(LookupPurpose.Maintenance, id, _settings.Kademlia.RefreshWidth, _neighbours, output);
    }

    /// <summary>Treats a repaired broadcast like a new one, because other peers may still lack it too.</summary>
    private FrameVerdict DispatchPayload(Contact from, BroadcastFrame frame, LinkTrust trust, Turn turn)
    {
        var outcome = _broadcasts.OnPayload(from, frame, trust, turn);
        _broadcasts.ReportDistrusted(turn);
        switch (outcome)
        {
            case ReceiveOutcome.Delivered or ReceiveOutcome.Repaired:
                _repair.OnNewMessage(turn);
                _broadcasts.Archive();
                return FrameVerdict.NewPayload;
            case ReceiveOutcome.Duplicate or ReceiveOutcome.Refused:
                return FrameVerdict.DuplicatePayload;
            default:
                return FrameVerdict.Malformed;
        }
    }
}
