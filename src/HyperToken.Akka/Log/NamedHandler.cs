using Akka.Event;
using Akka.Streams.Dsl;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;

namespace HyperToken.Log;

/// <summary>Calls a method of the application for each message of a named subscription, until it succeeds.</summary>
internal sealed class NamedHandler(HyperTokenPeer peer, string name, Func<Confirmable<EnvelopeBody>, Task> handler, Action<SubscriptionGap> onGap) : IAsyncDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);

    private readonly ILoggingAdapter _log = Logging.GetLogger(peer.Extension.System, typeof(NamedHandler));
    private LogSubscriber? _subscriber;

    public async Task<IAsyncDisposable> StartAsync(SubscriptionStart start)
    {
        _subscriber = NamedStreams.SourceOf<EnvelopeBody>(peer, topics: null, new SubscriptionKey(Topic: "", name), start, Report)
            .To(Sink.ForEachAsync<Confirmable<EnvelopeBody>>(parallelism: 1, message => Task.Run(() => HandleAsync(message))))
            .Run(peer.Extension.Materializer);
        await _subscriber.BegunAsync().ConfigureAwait(false);
        return this;
    }

    public ValueTask DisposeAsync() => new(_subscriber?.StopAsync() ?? Task.CompletedTask);

    private async Task HandleAsync(Confirmable<EnvelopeBody> received)
    {
        var (message, longest) = (received, peer.Settings.Log.ConfirmTimeout);
        for (var pause = FirstPause; _subscriber?.HasEnded != true; pause = 2 * pause < longest ? 2 * pause : longest)
        {
            try
            {
                await handler(message).ConfigureAwait(false);
                received.Confirm();
                return;
            }
            catch (Exception failure)
            {
                _log.Error(failure, "The handler of subscription '{Name}' has failed, and gets the message again in {Pause}", name, pause);
            }

            message = new Confirmable<EnvelopeBody>(received.Message, mayBeRepeated: true, received.Confirm);
            await Task.Delay(pause).ConfigureAwait(false);
        }
    }

    private void Report(SubscriptionGap gap)
    {
        try
        {
            onGap(gap);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "The handler of subscription '{Name}' has failed on {Gap}", name, gap);
        }
    }
}
