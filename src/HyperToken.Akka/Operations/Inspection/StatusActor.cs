using Akka.Actor;
using Akka.Event;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Inspection;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Responds to other peers' status requests, and collects the responses to this peer's. It stops with its peer.</summary>
internal sealed class StatusActor : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HyperTokenPeer _peer;
    private readonly Func<Task<NodeStatus>> _describe;
    private readonly Action<IPeerEvent> _onPeerEvent;
    private readonly Dictionary<ulong, Action<EnvelopeBody>> _responseHandlers = [];
    private int _responsesInFlight;

    /// <param name="peer">The peer.</param>
    /// <param name="describe">Returns the peer's status.</param>
    /// <param name="onPeerEvent">Called when neighbours connect or disconnect, and with the goodbyes of other peers.</param>
    public StatusActor(HyperTokenPeer peer, Func<Task<NodeStatus>> describe, Action<IPeerEvent> onPeerEvent)
    {
        _peer = peer;
        _describe = describe;
        _onPeerEvent = onPeerEvent;
    }

    protected override void PreStart() => Context.Watch(_peer.Actor);

    protected override void OnReceive(object message)
    {
        message = ProtocolEvent.Unwrap(message);
        switch (message)
        {
            case MessageReceived { Body: { Target: null } body } when TraceQuestion.TryRead(body) is { } trace:
                BeginResponse(body.Origin, () => AnswerAsync(trace, body));
                break;
            case MessageReceived { Body: { Target: null } body } when ListenerQuestion.TryRead(body) is { } listeners:
                BeginResponse(body.Origin, () => AnswerAsync(listeners, body.Origin));
                break;
            case MessageReceived { Body: { Target: null } body } received when StatusQuestion.TryRead(body) is { } question:
                if (question.IsFor(_peer.Id))
                    BeginResponse(body.Origin, () => AnswerAsync(question, body.Origin, received.Hops));
                break;
            case MessageReceived { Body: { Target: not null } body } received when StatusQuestion.TryRead(body) is { } direct:
                BeginResponse(body.Origin, () => SendStatusAsync(direct, body.Origin, received.Hops));
                break;
            case MessageReceived { Body: { Target: not null } body } when NodeStatus.QuestionAnsweredBy(body) is { } number:
                _responseHandlers.GetValueOrDefault(number)?.Invoke(body);
                break;
            case MembershipChanged or LinkBroken or NeighbourLeft:
                _onPeerEvent((IPeerEvent)message);
                break;
            case MessageReceived { Body: { Target: not null } body } received when NodeStatus.IsGoodbye(body):
                _onPeerEvent(received);
                break;
            case Answered:
                _responsesInFlight--;
                break;
            case AddResponseHandler add:
                _responseHandlers[add.Question] = add.OnAnswer;
                break;
            case RemoveResponseHandler remove:
                _responseHandlers.Remove(remove.Question);
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            case IPeerEvent:
                // The peer sends this actor all its events, including those that do not concern the status.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void BeginResponse(PeerId from, Func<Task> answer)
    {
        if (_responsesInFlight >= StatusQuestion.MaxAtOnce)
        {
            _peer.Extension.LimitLog.WarnOf(
                nameof(StatusActor), $"Peer {_peer.Id.ShortId} is asked for its status too often, and answers only some.");
            return;
        }

        _responsesInFlight++;
        answer().PipeTo(Self, success: static () => Answered.Instance, failure: cause =>
        {
            _log.Debug("Peer {0} could not send {1} its status: {2}", _peer.Id.ShortId, from.ShortId, cause.Message);
            return Answered.Instance;
        });
    }

    private Task AnswerAsync(StatusQuestion question, PeerId from, int hops)
    {
        NetworkStatus.Of(_peer)?.OnStatusRequested(from);
        return SendStatusAsync(question, from, hops);
    }

    /// <remarks>A failure needs no retry: one of the two peers is stopping, and the requester has a time-out.</remarks>
    private async Task SendStatusAsync(StatusQuestion question, PeerId from, int hops)
    {
        var status = await _describe().ConfigureAwait(false) with { Hops = hops };
        await _peer.SendAsync(from, StatusQuestion.MessageType, status.ToPayload(question.Number)).ConfigureAwait(false);
    }

    private async Task AnswerAsync(ListenerQuestion question, PeerId from)
    {
        var own = await _peer.Messaging.ListOwnListenersAsync().ConfigureAwait(false);
        await _peer.SendAsync(from, StatusQuestion.MessageType, question.Answer(own)).ConfigureAwait(false);
    }

    private async Task AnswerAsync(TraceQuestion question, EnvelopeBody request)
    {
        // The peer's actor responds only after it has forwarded the request, which the report has to include.
        await _peer.InspectAsync().ConfigureAwait(false);
        if (NetworkStatus.Of(_peer) is { Name: var name } && HopRecorder.Of(_peer).ReportOn(request.Id, name) is { } hop
            && question.IsFor(hop))
            await _peer.SendAsync(request.Origin, StatusQuestion.MessageType, hop.ToPayload(question.Status.Number)).ConfigureAwait(false);
    }

    internal sealed record AddResponseHandler(ulong Question, Action<EnvelopeBody> OnAnswer) : IInternalMessage;

    internal sealed record RemoveResponseHandler(ulong Question) : IInternalMessage;

    /// <summary>This peer's response to a status request was sent, or has failed.</summary>
    private sealed class Answered : IInternalMessage
    {
        public static readonly Answered Instance = new();
    }
}
