using System.Collections.Concurrent;
using System.Text;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>Answers a request. Its token is cancelled when the asker has stopped waiting, or the peer has stopped.</summary>
internal delegate Task<ReadOnlyMemory<byte>> RequestHandler(EnvelopeBody request, CancellationToken stop);

/// <summary>The application's handlers of requests, one for each type and channel. Any thread may call it.</summary>
internal sealed class RequestHandlers(LimitLog limitLog, CancellationToken peerStopped)
{
    public const int MaxReasonLength = 1024;

    private readonly ConcurrentDictionary<(string Type, ChannelId? Channel), RequestHandler> _byType = new();

    /// <param name="type">The type of the requests.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="channel">The channel of the requests, or null for those outside channels.</param>
    /// <param name="until">Removes the handler.</param>
    /// <exception cref="InvalidOperationException">The type has a handler.</exception>
    public Registration Add(string type, RequestHandler handler, ChannelId? channel, CancellationToken until) =>
        _byType.TryAdd((type, channel), handler)
            ? new Registration(() => _byType.TryRemove(new((type, channel), handler)), until)
            : throw new InvalidOperationException($"This peer already answers requests of the type '{type}'. Dispose that handler first.");

    public RequestHandler? Find(string type, ChannelId? channel = null) => _byType.GetValueOrDefault((type, channel));

    /// <summary>Runs a handler, and returns the response. It never throws.</summary>
    public async Task<(RequestPart Part, ReadOnlyMemory<byte> Payload)> RunAsync(RequestHandler handler, RequestReceived received)
    {
        var request = received.Request;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(peerStopped);
        stop.CancelAfter(received.Timeout);
        try
        {
            return (RequestPart.Answer, await handler(request, stop.Token).ConfigureAwait(false));
        }
        catch (RequestException refusal) when (refusal.IsForAsker)
        {
            return Failure(refusal.Message);
        }
        catch (RequestRejectedException)
        {
            return (RequestPart.Rejected, default);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return (RequestPart.TimedOut, default);
        }
        catch (Exception failure)
        {
            limitLog.WarnOf(
                $"{nameof(RequestHandlers)} {request.Type}", failure,
                $"The handler of '{request.Type}' has failed on a request of {request.Origin.ShortId}.");
            return Failure("Its handler has failed. That peer's log has the cause.");
        }
    }

    private static (RequestPart, ReadOnlyMemory<byte>) Failure(string reason) =>
        (RequestPart.Failed, Encoding.UTF8.GetBytes(reason, 0, Math.Min(reason.Length, MaxReasonLength)));

    /// <summary>Removes a handler when it is disposed.</summary>
    internal sealed class Registration : IDisposable
    {
        private readonly CancellationTokenSource _ended = new();
        private readonly Action _remove;
        private readonly CancellationTokenRegistration _until;

        public Registration(Action remove, CancellationToken until)
        {
            _remove = remove;
            _until = until.UnsafeRegister(_ => Dispose(), state: null);
        }

        public CancellationToken Ended => _ended.Token;

        public void Dispose()
        {
            _remove();
            _until.Unregister();
            _ended.Cancel();
        }
    }
}
