using Akka.Streams.Dsl;
using HyperToken.Common.UserInput;
using HyperToken.Messaging.Log;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Operations;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Node.MessageLog;

/// <summary>Prints the broadcasts of a named subscription, and confirms each one after it is written to standard output.</summary>
/// <param name="name">The name of the subscription.</param>
/// <param name="since">The value of <c>--since</c>, or null.</param>
internal sealed class PrintedSubscription(string name, string? since)
{
    private const string OutputBlockedReason =
        "Nobody reads its standard output. Let the program at the other end read; the subscription then goes on.";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // "--since all" is parsed as the Unix epoch.
    private readonly SubscriptionStart _start = PastTime.TryParse(since, DateTimeOffset.UtcNow) is not { } time ? SubscriptionStart.Now
        : time > DateTimeOffset.UnixEpoch ? SubscriptionStart.At(time)
        : SubscriptionStart.Beginning;

    private volatile string? _stallReason;

    /// <summary>Subscribes until the peer stops. The task completes when the subscription has started.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="output">Standard output.</param>
    /// <param name="handle">Processes a message, which may save a file, and returns the events to print for it.</param>
    public async Task StartAsync(HyperTokenPeer peer, EventWriter output, Func<Confirmable<EnvelopeBody>, ProgramEvent[]> handle)
    {
        peer.LifeCycle.WatchCondition(ConditionSource.Subscriber, () => _stallReason);
        try
        {
            // An empty topic in the key means a subscription to broadcasts.
            var subscriber = NamedStreams.SourceOf<EnvelopeBody>(peer, topics: null, new SubscriptionKey(Topic: "", name), _start, OnGap)
                .To(Sink.ForEachAsync<Confirmable<EnvelopeBody>>(
                    parallelism: 1, message => PrintAsync(message, handle(message), peer, output)))
                .Run(peer.Extension.Materializer);
            await subscriber.WaitUntilStartedAsync();
            if (since is not null && subscriber.HadCursor)
            {
                output.Report(new PeerWarningEvent(
                    $"--since has no effect, because subscription '{name}' exists and resumes from its cursor. To move it, start the peer "
                    + $"with --admin and run 'hypertoken subscriptions rewind {SubscriptionTroubles.ShellSafeName(name)} TIME'."));
            }

            output.Report(new SubscribedEvent(name));
        }
        catch (PeerUnavailableException)
        {
            // The peer has stopped before the subscription began, and reports that itself.
        }

        void OnGap(SubscriptionGap gap) => output.Report(new GapEvent(gap.Publisher?.ToString(), gap.Count));
    }

    private async Task PrintAsync(Confirmable<EnvelopeBody> message, ProgramEvent[] events, HyperTokenPeer peer, EventWriter output)
    {
        foreach (var line in events.SelectMany(output.LinesOf))
        {
            // Set the reason in advance, because a blocked write does not return.
            _stallReason = OutputBlockedReason;
            while (await StandardStreams.WriteOutputAsync(line) is { } failure)
            {
                if (peer.Stopped.IsCancellationRequested)
                    return;

                _stallReason = $"Its standard output cannot be written: {failure}. Fix that; no restart is needed.";
                peer.Extension.LimitLog.WarnOf(
                    nameof(PrintedSubscription), $"Subscription '{name}' waits, because standard output cannot be written: {failure}.");
                await Task.Delay(RetryInterval);
            }
        }

        _stallReason = null;

        // A write to a closed pipe reports no failure, but nobody has read the message.
        if (!StandardStreams.OutputClosed.IsCancellationRequested)
            message.Confirm();
    }
}

/// <summary>The subscription has saved its cursor, so it misses nothing from now on.</summary>
internal sealed record SubscribedEvent(string Name) : ProgramEvent("subscribed")
{
    public override IEnumerable<string> ToLines() => [$"subscribed as {Name}"];
}

/// <summary>The subscription missed broadcasts that no peer retains.</summary>
/// <param name="From">Their publisher, if that is known.</param>
/// <param name="Count">Their number, if that is known.</param>
internal sealed record GapEvent(string? From, long? Count) : ProgramEvent("gap")
{
    public override IEnumerable<string> ToLines() =>
        [$"gap: nobody keeps {(Count is { } count ? $"{count}" : "some")} of the "
            + $"broadcasts{(From is null ? "" : $" of {From[..8]}")} any more"];
}
