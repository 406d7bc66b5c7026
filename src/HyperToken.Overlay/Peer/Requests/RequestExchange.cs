using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Asks other peers, and responds to them. A request is a direct message, and its response is one that names the request's id. So a request
/// is handled at most once, and is private, validated and split into chunks as any direct message is.
/// </summary>
internal sealed class RequestExchange : IPeerFeature
{
    /// <summary>The longest time that a peer may wait for a response.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(1);

    /// <summary>Answers up to this length are bounded well enough by the number of requests.</summary>
    private const int ShortAnswerBytes = 1024;

    private const string TooManyInFlight = "The answer was not sent, because too many other messages were in flight.";

    private readonly PeerSettings _settings;
    private readonly MessageFactory _messages;
    private readonly PeerCounters _counters;
    private readonly RequestSender _sender;
    private readonly RequestShares _shares;
    private readonly OwnRequests _own = new();

    // The requests that the host works on, by their ids; and those that it has responded to, by the ids of the responses.
    private readonly Dictionary<MessageId, Incoming> _running = [];
    private readonly Dictionary<MessageId, Incoming> _responding = [];

    public RequestExchange(PeerSettings settings, MessageFactory messages, ChunkSender sender, PeerCounters counters)
    {
        _settings = settings;
        _messages = messages;
        _counters = counters;
        _sender = new RequestSender(sender, IsWanted);
        _shares = new RequestShares(settings.Broadcast.Repair.MaxBytes);
    }

    public Instant NextDeadline => _own.NextDeadline;

    /// <summary>The number of this peer's requests that await their responses.</summary>
    public int OwnCount => _own.Count;

    /// <summary>The number of other peers' requests that this one works on, or still sends the response to.</summary>
    public int IncomingCount => _running.Count + _responding.Count;

    public static TimeSpan TimeoutOf(EnvelopeBody request) =>
        TimeSpan.FromMilliseconds(Math.Min(request.Request!.TimeoutMillis, MaxTimeout.TotalMilliseconds));

    /// <summary>Returns the failure for which a response stands, or null for an answer.</summary>
    public static RequestFailure? FailureOf(RequestPart response) => response switch
    {
        RequestPart.Answer => null,
        RequestPart.NoHandler => RequestFailure.NoHandler,
        RequestPart.Busy => RequestFailure.Busy,
        RequestPart.Rejected => RequestFailure.Rejected,
        RequestPart.TimedOut => RequestFailure.TimedOut,
        _ => RequestFailure.Failed,
    };

    /// <summary>Sends a request, and returns its id. A <see cref="RequestCompleted"/> signal follows within the time-out.</summary>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId Ask(
        in PeerId target, string type, ReadOnlyMemory<byte> payload, TimeSpan timeout, Turn turn, ChannelId? channel = null,
        string? clientId = null)
    {
        var timeoutMillis = (uint)Math.Ceiling(timeout.TotalMilliseconds);
        var header = new RequestHeader(RequestPart.Request, TimeoutMillis: timeoutMillis) { Channel = channel };
        var request = _messages.Compose(type, payload, target, turn.Now, clientId) with { Request = header };
        var id = request.Id;
        if (_own.Count >= _settings.Calls.MaxWaiting + _settings.MaxRoutes)
        {
            turn.Signal(new RequestCompleted(id, RequestFailure.Busy));
            return id;
        }

        _own.Add(id, request, turn.Now + timeout);
        _sender.Send(request, turn);
        return id;
    }

    /// <summary>Stops waiting for a response. No signal follows.</summary>
    public void Cancel(in MessageId id) => _own.Remove(id);

    /// <summary>Responds to a <see cref="RequestReceived"/>. It ignores a request that this run of the peer does not know.</summary>
    public void Respond(in MessageId id, RequestPart part, ReadOnlyMemory<byte> payload, Turn turn)
    {
        if (!_running.Remove(id, out var request))
            return;

        _shares.Remove(request.Asker, request.Bytes);
        if (request.Deadline < turn.Now)
        {
            _counters.AnswersLost++;
        }
        else if (payload.Length > _settings.Broadcast.MaxPayloadBytes)
        {
            SendFailure(request, $"The answer has {payload.Length} bytes, more than hypertoken.broadcast.max-payload allows.", turn);
        }
        else if (payload.Length > Math.Max(request.Bytes, ShortAnswerBytes) && !_shares.HasRoomFor(request.Asker))
        {
            // The request was admitted by its own length, because nobody knew that of its answer.
            _counters.AnswersLost++;
            SendFailure(request, TooManyInFlight, turn);
        }
        else
        {
            SendResponse(request, part, payload, turn);
        }
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case RequestPartArrived { Message.Request.Part: RequestPart.Request } arrived:
                OnRequest(arrived.Message, turn);
                break;
            case RequestPartArrived arrived:
                OnResponse(arrived.Message, turn);
                break;
            case SendCompleted sent:
                _sender.OnCompleted(sent.Id, turn);
                if (_responding.Remove(sent.Id, out var request))
                    OnResponseSent(request, sent.Outcome, turn);
                else if (FailureOf(sent.Outcome) is { } failure)
                    Complete(sent.Id, failure, payload: default, turn);

                break;
        }
    }

    public void Advance(Turn turn)
    {
        while (_own.PeekExpired(turn.Now) is { } id)
            Complete(id, RequestFailure.TimedOut, payload: default, turn);
    }

    /// <summary>A request whose acknowledgement is late may still be answered.</summary>
    private static RequestFailure? FailureOf(SendOutcome outcome) => outcome switch
    {
        SendOutcome.Delivered or SendOutcome.TimedOut => null,
        SendOutcome.NoRoute => RequestFailure.NoRoute,
        SendOutcome.Busy => RequestFailure.Busy,
        SendOutcome.TooLong => RequestFailure.TooLong,
        SendOutcome.NoKey => RequestFailure.NoKey,
        _ => RequestFailure.Rejected,
    };

    private void OnRequest(EnvelopeBody message, Turn turn)
    {
        var request = new Incoming(message.Id, message.Origin, turn.Now + TimeoutOf(message), message.Payload.Length);
        if (!_shares.HasRoomFor(request.Asker))
        {
            _counters.RequestsRefused++;
            _sender.Send(ResponseTo(request, RequestPart.Busy, payload: default, turn), turn);
        }
        else if (_running.TryAdd(request.Id, request))
        {
            _shares.Add(request.Asker, request.Bytes);
            turn.Signal(new RequestReceived(message));
        }
    }

    private void OnResponse(EnvelopeBody message, Turn turn)
    {
        var header = message.Request!;
        if (_own.TargetOf(header.Request) != message.Origin)
        {
            _counters.UnmatchedReplies++;
            return;
        }

        Complete(header.Request, FailureOf(header.Part), message.Payload, turn);
    }

    private void OnResponseSent(Incoming request, SendOutcome outcome, Turn turn)
    {
        _shares.Remove(request.Asker, request.Bytes);
        if (outcome == SendOutcome.Delivered)
            return;

        _counters.AnswersLost++;

        // A short message may pass where the answer did not, and spares the asker its time-out.
        if (request.IsAnswered && outcome == SendOutcome.TooLong)
            SendFailure(request, $"The answer has {request.Bytes} bytes, more than the asker's hypertoken.broadcast.max-payload.", turn);
        else if (request.IsAnswered && outcome == SendOutcome.Busy)
            SendFailure(request, TooManyInFlight, turn);
    }

    private void SendFailure(Incoming request, string reason, Turn turn)
    {
        var text = Encoding.UTF8.GetBytes(reason);
        SendResponse(request, RequestPart.Failed, text.AsMemory(0, Math.Min(text.Length, _settings.Broadcast.MaxPayloadBytes)), turn);
    }

    private void SendResponse(Incoming request, RequestPart part, ReadOnlyMemory<byte> payload, Turn turn)
    {
        var response = ResponseTo(request, part, payload, turn);
        _responding.Add(response.Id, request with { Bytes = payload.Length, IsAnswered = part == RequestPart.Answer });
        _shares.Add(request.Asker, payload.Length);
        _sender.Send(response, turn);
    }

    private EnvelopeBody ResponseTo(Incoming request, RequestPart part, ReadOnlyMemory<byte> payload, Turn turn) =>
        _messages.Compose(type: "", payload, request.Asker, turn.Now) with { Request = new RequestHeader(part, request.Id) };

    private void Complete(in MessageId id, RequestFailure? failure, ReadOnlyMemory<byte> payload, Turn turn)
    {
        if (_own.Remove(id))
            turn.Signal(new RequestCompleted(id, failure, payload));
    }

    private bool IsWanted(EnvelopeBody message, Instant now) =>
        _responding.TryGetValue(message.Id, out var request) ? now <= request.Deadline : _own.TargetOf(message.Id) is not null;

    /// <summary>Another peer's request.</summary>
    /// <param name="Id">Its id.</param>
    /// <param name="Asker">Its origin.</param>
    /// <param name="Deadline">When the asker stops waiting, at the latest.</param>
    /// <param name="Bytes">The length of its payload, and later that of the response.</param>
    /// <param name="IsAnswered">Whether the response is the handler's answer.</param>
    private readonly record struct Incoming(MessageId Id, PeerId Asker, Instant Deadline, int Bytes, bool IsAnswered = false);
}
