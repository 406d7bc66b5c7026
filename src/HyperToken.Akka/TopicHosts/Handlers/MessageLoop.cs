using System.Diagnostics;

namespace HyperToken.TopicHosts;

/// <summary>The messages of an <c>await foreach</c>. Each loop subscribes when it begins, and unsubscribes when it ends.</summary>
internal sealed class MessageLoop<T>(Func<SubscriberHost> create, SubscriptionOptions<T> options, CancellationToken stop)
    : IAsyncEnumerable<Confirmable<T>>
{
    public IAsyncEnumerator<Confirmable<T>> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new Enumerator(create(), options, CancellationTokenSource.CreateLinkedTokenSource(stop, cancellationToken));

    /// <summary>
    /// Written by hand, because the loop's body has to run in the message's tracing span. An async method cannot change its caller's
    /// current span.
    /// </summary>
    private sealed class Enumerator : IAsyncEnumerator<Confirmable<T>>
    {
        private readonly SubscriberHost _subscriber;
        private readonly MessageReader<T> _reader;
        private readonly CancellationTokenSource _stop;
        private readonly Lazy<Task> _unsubscribeOnce;
        private Confirmable<T>? _current;
        private Activity? _span;

        public Enumerator(SubscriberHost subscriber, SubscriptionOptions<T> options, CancellationTokenSource stop)
        {
            _subscriber = subscriber;
            _stop = stop;
            _unsubscribeOnce = new Lazy<Task>(subscriber.StopAsync);
            _reader = new MessageReader<T>(subscriber, options.OnGap) { AutoConfirms = !options.IsDurable };
            subscriber.Start();

            // The first read of Value stops the subscriber, either on cancellation or on disposal.
            stop.Token.Register(() => _ = _unsubscribeOnce.Value);
        }

        public Confirmable<T> Current
        {
            get
            {
                var current = _current ?? throw new InvalidOperationException("The loop has no message at the moment.");
                _span ??= MessageTraces.StartProcess(current, _subscriber.Key, _subscriber.Context.Id);
                return current;
            }
        }

        public ValueTask<bool> MoveNextAsync()
        {
            EndSpan();
            return ReadAsync();
        }

        public ValueTask DisposeAsync()
        {
            // Unless the loop was cancelled, an unconfirmed message means that its body has most likely thrown, so fail the attempt. Not
            // with a concurrency above 1, where another task may still be handling the message.
            if (_reader.AutoConfirms)
                _current?.Confirm();
            else if (!_stop.IsCancellationRequested && _subscriber.Setup.Rules.MaxUnconfirmed == 1)
                _current?.Fail("The loop has ended without confirming the message.", pause: null);

            _current?.OnSubscriberMovedOn();
            EndSpan();
            _stop.Dispose();
            return new ValueTask(UnsubscribeAsync());
        }

        /// <summary>A cancelled loop has most likely dropped its one message, so it does not get the whole time to drain.</summary>
        private async Task UnsubscribeAsync()
        {
            if (_subscriber.Setup.Rules.MaxUnconfirmed == 1)
            {
                await _unsubscribeOnce.Value.WaitAsync(TimeSpan.FromSeconds(3)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _subscriber.Core.Close();
            }

            await _unsubscribeOnce.Value.ConfigureAwait(false);
        }

        private async ValueTask<bool> ReadAsync()
        {
            _stop.Token.ThrowIfCancellationRequested();
            if ((_current = await _reader.NextAsync().ConfigureAwait(false)) is not null)
                return true;

            _stop.Token.ThrowIfCancellationRequested();
            return _subscriber.StartFailure is { } failure ? throw failure : false;
        }

        private void EndSpan()
        {
            MessageTraces.EndProcess(_span, _current, failure: null);
            _span = null;
        }
    }
}
