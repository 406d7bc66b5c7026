using Akka.Event;
using HyperToken.Metrics;

namespace HyperToken.Handlers;

/// <summary>Calls a method of the application for each message. Returning confirms the message, and throwing fails the attempt.</summary>
internal sealed class HandlerRunner<T>(
    Subscriber subscriber, Func<Confirmable<T>, CancellationToken, Task> handler, Action<SubscriptionGap>? onGap) : IAsyncDisposable
{
    private readonly ILoggingAdapter _log = Logging.GetLogger(subscriber.Peer.Extension.System, typeof(Subscriber));

    public async Task<IAsyncDisposable> StartAsync()
    {
        subscriber.Start();

        // The handlers outlive the caller, so they must not see its span or its logging scope.
        using (ExecutionContext.SuppressFlow())
        {
            for (var loops = subscriber.Setup.Rules.MaxConcurrency; loops > 0; loops--)
                _ = Task.Run(RunAsync);
        }

        await subscriber.WaitUntilStartedAsync().ConfigureAwait(false);
        return this;
    }

    public ValueTask DisposeAsync() => new(subscriber.StopAsync());

    private async Task RunAsync()
    {
        var reader = new MessageReader<T>(subscriber, Report);
        while (await reader.NextAsync().ConfigureAwait(false) is { } message)
            await HandleAsync(message, message.Receipt!).ConfigureAwait(false);
    }

    private async ValueTask HandleAsync(Confirmable<T> message, Receipt receipt)
    {
        var span = MessageTraces.StartProcess(message, subscriber.Key, subscriber.Peer.Id);
        try
        {
            await handler(message, receipt.Cancellation).ConfigureAwait(false);
            if (message is { RetryDelay: null, ParkReason: null })
                Confirm(message, receipt);

            MessageTraces.EndProcess(span, message, failure: null);
        }
        catch (OperationCanceledException cancelled) when (receipt.IsCancelled)
        {
            // Do not fail the attempt here: the subscription has cancelled it, and records the cause itself.
            _log.Warning(
                "The handler of {Subscription} abandoned message {Id} in attempt {Attempt}, which timed out or was withdrawn",
                subscriber.Key, message.Id, message.Attempt);
            MessageTraces.EndProcess(span, message, cancelled);
        }
        catch (Exception failure)
        {
            _log.Error(
                failure, "The handler of {Subscription} has failed on message {Id} in attempt {Attempt}",
                subscriber.Key, message.Id, message.Attempt);
            receipt.Fail($"{failure.GetType().Name}: {failure.Message}", pause: null);
            MessageTraces.EndProcess(span, message, failure);
        }
    }

    private void Confirm(Confirmable message, Receipt receipt)
    {
        message.Confirm();
        if (receipt.Cancellation.IsCancellationRequested)
        {
            subscriber.Peer.Extension.LimitLog.WarnOf(
                $"late {subscriber.Key}",
                $"The handler of {subscriber.Key} has returned from message {message.Id} after it was cancelled, " +
                "which confirms the message. " +
                "To give up, it has to throw. For long work, raise the Timeout or call InProgress.");
        }
    }

    private void Report(SubscriptionGap gap)
    {
        try
        {
            onGap?.Invoke(gap);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "The handler of {Subscription} has failed on {Gap}", subscriber.Key, gap);
        }
    }
}
