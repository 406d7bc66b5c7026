using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>A call that asks another peer. It is also the message that carries the call to the peer's actor.</summary>
internal sealed class PendingAsk(PeerId target, string type, ReadOnlyMemory<byte> payload, TimeSpan timeout)
    : TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously), IProtocolMessage
{
    public PeerId Target => target;

    public string Type => type;

    public ReadOnlyMemory<byte> Payload => payload;

    public TimeSpan Timeout => timeout;

    /// <summary>The channel whose handler is to answer, or null.</summary>
    public ChannelId? Channel { get; init; }

    /// <summary>The relay's page that asks, or null if the application does.</summary>
    public string? ClientId { get; init; }

    /// <summary>The id of the request, once it is sent. For the peer's actor alone.</summary>
    public MessageId? Id { get; set; }

    public void Complete(RequestCompleted completed)
    {
        if (completed.Failure is { } failure)
            TrySetException(new RequestException(failure, $"Peer {target.ShortId} has not answered '{type}'. {CauseOf(completed)}"));
        else
            TrySetResult(completed.Payload);
    }

    /// <summary>The reason comes from a stranger, and may end up in a log.</summary>
    private static string TextOf(ReadOnlySpan<byte> reason)
    {
        var text = Encoding.UTF8.GetString(reason[..Math.Min(reason.Length, 4 * RequestHandlers.MaxReasonLength)]);
        return string.Concat(text.Take(RequestHandlers.MaxReasonLength).Select(each => char.IsControl(each) ? ' ' : each));
    }

    private string CauseOf(RequestCompleted completed) => completed.Failure switch
    {
        RequestFailure.NoRoute => "No route to it was found.",
        RequestFailure.NoHandler => "It has no handler for that type.",
        RequestFailure.TimedOut => $"The request has timed out after {timeout.TotalSeconds} s, and may have been handled.",
        RequestFailure.Busy => "Too many requests are in flight, here or there. Ask again later.",
        RequestFailure.TooLong => $"Its hypertoken.broadcast.max-payload is below the request's {payload.Length} bytes.",
        RequestFailure.Rejected => "Its validator has not accepted the request, or it has banned this peer.",
        RequestFailure.NoKey => "It has not told its key, so the request could not be encrypted and was not sent.",
        _ => TextOf(completed.Payload.Span),
    };
}
