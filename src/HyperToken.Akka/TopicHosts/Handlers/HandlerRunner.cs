using Akka.Event;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Subscribers;

namespace HyperToken.TopicHosts;

/// <summary>Calls a method of the application for each message. Returning confirms the message, and throwing fails the attempt.</summary>
/// <param name="subscriber">Supplies the messages.</param>
/// <param name="handlers">One for each of the subscriber's <see cref="SubscriberSetup.Types"/>, in their order.</param>
internal sealed class HandlerRunner(SubscriberHost subscriber, params TypedHandler[] handlers) : IAsyncDisposable
{
    private readonly ILoggingAdapter _log = Logging.GetLogger(subscriber.Context.Runtime.System, typeof(Subscriber));

    /// <summary>For each handler, why its latest attempt has failed, or null after a success.</summary>
    private readonly string?[] _latestCauses = new string?[handlers.Length];

    public async Task<IAsyncDisposable> StartAsync()
    {
        subscriber.AddReader = AddReader;
        subscriber.Start();
        for (var readers = subscriber.Setup.Rules.MaxConcurrency; readers > 0; readers--)
            AddReader();

        await subscriber.WaitUntilStartedAsync().ConfigureAwait(false);
        return this;
    }

    public ValueTask DisposeAsync() => new(subscriber.StopAsync());

    /// <summary>The handlers outlive the caller, so they must not see its span or its logging scope.</summary>
    private void AddReader() => ThreadPool.UnsafeQueueUserWorkItem(static runner => _ = runner.RunAsync(), this, preferLocal: false);

    private async Task RunAsync()
    {
        var reader = new MessageReader<object>(subscriber, Report);
        while (await reader.NextAsync(static (_, attempt) => attempt).ConfigureAwait(false) is { } attempt)
        {
            await HandleAsync(attempt).ConfigureAwait(false);
            if (attempt.HasLostSlot)
            {
                subscriber.Core.OnSubscriberMovedOn(attempt);
                return;
            }
        }
    }

    private async ValueTask HandleAsync(Attempt attempt)
    {
        var index = subscriber.Setup.Types.IndexOf(attempt.Job.Object.Content);
        var message = handlers[index].Wrap(subscriber, attempt);
        var span = MessageTraces.StartProcess(message, subscriber.Key, subscriber.Context.Id);
        try
        {
            await handlers[index].HandleAsync(message, attempt.Cancellation.Token).ConfigureAwait(false);
            if (message is { RetryDelay: null, ParkReason: null })
            {
                Volatile.Write(ref _latestCauses[index], null);
                Confirm(message, attempt);
            }

            MessageTraces.EndProcess(span, message, failure: null);
        }
        catch (OperationCanceledException cancelled) when (attempt.IsCancelled)
        {
            // Do not fail the attempt here: the subscription has cancelled it, and records the cause itself.
            _log.Warning(
                "The handler of {Subscription} abandoned message {Id} in attempt {Attempt}, which timed out or was withdrawn",
                subscriber.Key, message.Id, message.Attempt);
            MessageTraces.EndProcess(span, message, cancelled);
        }
        catch (Exception failure)
        {
            LogFailure(message, failure, ref _latestCauses[index]);
            subscriber.Core.Fail(attempt, $"{failure.GetType().Name}: {failure.Message}", pause: null);
            MessageTraces.EndProcess(span, message, failure);
        }
    }

    /// <summary>Logs a stack trace only for a new cause, because an outage fails every message in the same way.</summary>
    private void LogFailure(Confirmable message, Exception failure, ref string? latestCause)
    {
        const string Failed = "The handler of {Subscription} has failed on message {Id} in attempt {Attempt}";

        // A wrapper, such as that of a database library, has the same text whatever went wrong.
        var root = failure.GetBaseException();
        var cause = $"{failure.GetType()}: {failure.Message}{(root == failure ? "" : $" ({root.GetType()}: {root.Message})")}";
        if (Interlocked.Exchange(ref latestCause, cause) != cause)
            _log.Error(failure, Failed, subscriber.Key, message.Id, message.Attempt);
        else
            _log.Debug(Failed + ", as before: {Cause}", subscriber.Key, message.Id, message.Attempt, cause);
    }

    private void Confirm(Confirmable message, Attempt attempt)
    {
        message.Confirm();
        if (attempt.Cancellation.IsCancellationRequested)
        {
            subscriber.Context.Runtime.LimitLog.WarnOf(
                $"late {subscriber.Key}",
                $"The handler of {subscriber.Key} has returned from message {message.Id} after it was cancelled, " +
                "which confirms the message. " +
                "To give up, it has to throw. For long work, raise the Timeout or call InProgress.");
        }
    }

    private void Report(SubscriptionGap gap)
    {
        foreach (var onGap in handlers.Select(each => each.OnGap).Distinct())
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
}
