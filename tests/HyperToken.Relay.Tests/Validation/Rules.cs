using System.Collections.Concurrent;
using HyperToken.Overlay.Broadcast;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;

namespace HyperToken.Relay.Tests.Validation;

/// <summary>A validator that does what the payload or value says, and accepts anything else.</summary>
internal sealed class Rules : IDisposable
{
    private readonly TaskCompletionSource _released = new();
    private int _blocked;
    private int _cancelled;

    public ConcurrentQueue<ValidationRequest> Requests { get; } = new();

    /// <summary>How many calls have blocked a thread that does not belong to the thread pool.</summary>
    public int Blocked => Volatile.Read(ref _blocked);

    public int Cancelled => Volatile.Read(ref _cancelled);

    public ClientSettings Settings => TestRelay.Relaxed with { Validator = JudgeAsync, ValidatorTimeout = TimeSpan.FromHours(1) };

    public void Release() => _released.TrySetResult();

    public void Dispose() => Release();

    private async ValueTask<MessageVerdict> JudgeAsync(ValidationRequest request, CancellationToken token)
    {
        Requests.Enqueue(request);
        switch ($"{request.Value ?? request.Payload}")
        {
            case "junk":
                return MessageVerdict.Reject("No junk.");
            case "late":
                return MessageVerdict.Drop;
            case "mute":
                return MessageVerdict.Reject("");
            case "ignore":
                return MessageVerdict.Ignore;
            case "null":
                return null!;
            case "throw":
                throw new InvalidOperationException("The password is 1234.");
            case "hang":
                token.Register(() => Interlocked.Increment(ref _cancelled));
                await Task.Delay(Timeout.Infinite, token);
                break;
            case "block":
                await Task.Yield();
                if (!Thread.CurrentThread.IsThreadPoolThread)
                    Interlocked.Increment(ref _blocked);

                _released.Task.Wait(CancellationToken.None);
                break;
        }

        return MessageVerdict.Accept;
    }
}
