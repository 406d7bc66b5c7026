using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>Matches responses to a log's requests, and detects unresponsive peers.</summary>
internal sealed class LogRequests(LogContext context)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<ulong, (LogPeer Peer, Instant Deadline, Action<LogMessage?> OnAnswer)> _open = [];

    // Starts at the current time, so that a response to a request from before a restart matches nothing.
    private ulong _number = (ulong)context.Now.Micros;

    /// <summary>Sends a request. The callback runs once, after this call: with the response, or with null after a time-out.</summary>
    public void Ask(LogPeer peer, LogMessage request, Action<LogMessage?> onAnswer, TimeSpan extraTime = default)
    {
        request.Request = ++_number;
        _open.Add(_number, (peer, context.Now + Timeout + extraTime, onAnswer));
        Send(peer, request);
    }

    public void Answer(LogPeer peer, LogMessage request, LogMessage answer)
    {
        answer.Request = request.Request;
        Send(peer, answer);
    }

    public void OnAnswer(LogPeer from, LogMessage answer)
    {
        if (!_open.TryGetValue(answer.Request, out var request) || request.Peer != from)
            return;

        _open.Remove(answer.Request);
        from.SilentSince = Instant.Never;
        request.OnAnswer(answer);
    }

    /// <summary>Fails the requests that have timed out, or whose link has closed.</summary>
    public void Expire()
    {
        foreach (var (number, request) in _open.Where(each => each.Value.Deadline <= context.Now || !each.Value.Peer.IsLinked).ToArray())
        {
            _open.Remove(number);
            request.Peer.SilentSince = Instant.Min(request.Peer.SilentSince, context.Now);
            request.OnAnswer(null);
        }
    }

    private void Send(LogPeer to, LogMessage message)
    {
        if ((message.KeepCursor ?? message.Kept?.Cursor)?.CalculateSize() > context.PeerSettings.Broadcast.MaxFramePayloadBytes)
            context.Warn(nameof(Send), "hypertoken.max-frame takes effect: a cursor is too long to be sent to other members");
        else
            Send(to.Contact.Id, new LogFrame(message));
    }

    private void Send(PeerId to, LogFrame frame)
    {
        if (!context.Members.TrySend(to, frame))
            context.Output.Send(to, frame);
    }
}
