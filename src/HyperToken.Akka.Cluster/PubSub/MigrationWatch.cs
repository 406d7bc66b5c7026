using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.PublishSubscribe.Internal;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Clustering.PubSub;

/// <summary>
/// Warns of topics that code on this node still uses through Akka.NET's mediator. The two mediators exchange no messages, so a missed call
/// of <c>DistributedPubSub.Get</c> would silently cut publishers off from subscribers.
/// </summary>
internal sealed class MigrationWatch : ReceiveActor, IWithTimers
{
    private const int MaxNamed = 8;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ActorSystem _system = Context.System;
    private readonly HyperTokenPeer _peer;

    /// <summary>Whether HyperToken's mediator uses Akka.NET's too, during the migration of a running cluster.</summary>
    private readonly bool _isBridged;

    /// <summary>The topics that were published in vain. They stay, because the call stays in the code until the process ends.</summary>
    private readonly HashSet<string> _published = [];
    private List<string> _subscribed = [];
    private string? _lastWarning;

    public MigrationWatch(HyperTokenPeer peer, PubSubMigrationStep step)
    {
        _peer = peer;
        _isBridged = step != PubSubMigrationStep.Off;
        ReceiveAsync<Check>(_ => CheckAsync());
        Receive<DeadLetter>(OnDeadLetter);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Null unless somebody else has started it.</summary>
    private ActorRefWithCell? AkkaMediator =>
        _system.HasExtension<DistributedPubSub>() ? DistributedPubSub.Get(_system).Mediator as ActorRefWithCell : null;

    protected override void PreStart()
    {
        if (!_isBridged)
            _system.EventStream.Subscribe(Self, typeof(DeadLetter));

        Self.Tell(new Check());
    }

    private void OnDeadLetter(DeadLetter letter)
    {
        if (letter.Message is AllDeadLetters { Message: Publish publish } inner && inner.Recipient.Equals(AkkaMediator)
            && _published.Count <= MaxNamed)
            _published.Add(publish.Topic);
    }

    private async Task CheckAsync()
    {
        try
        {
            var earlier = _subscribed;
            _subscribed = AkkaMediator is { } mediator ? await FindSubscribedAsync(mediator) : [];

            // A bridged subscription reaches the two mediators at different moments, so a difference counts only if it lasts.
            Report([.. _published.Union(_isBridged ? _subscribed.Intersect(earlier) : _subscribed).Order(StringComparer.Ordinal)]);
        }
        catch (Exception failure) when (failure is AskTimeoutException or PeerUnavailableException)
        {
            _log.Debug(failure, "The topics of Akka.NET's mediator cannot be listed now");
        }

        Timers.StartSingleTimer(nameof(Check), new Check(), Interval);
    }

    /// <summary>
    /// Akka.NET's mediator has a child for each local topic, and that has one for each group. <c>GetTopics</c> would also list the topics
    /// of nodes in an earlier step of the migration.
    /// </summary>
    private async Task<List<string>> FindSubscribedAsync(ActorRefWithCell mediator)
    {
        var bridged = (_isBridged ? await _peer.Messaging.ListOwnListenersAsync() : [])
            .Where(each => each.Registration.Kind == RegistrationKind.Topic)
            .ToLookup(each => each.Registration.Name, each => each.Count);
        List<string> topics = [];
        foreach (var child in mediator.Children.OfType<ActorRefWithCell>())
        {
            var topic = Uri.UnescapeDataString(child.Path.Name);
            var hasGroups = !_isBridged && child.Children.Any();
            if (hasGroups || await mediator.Ask<int>(new CountSubscribers(topic), Interval) > bridged[topic].Sum())
                topics.Add(topic);
        }

        return topics;
    }

    private void Report(string[] topics)
    {
        var names = string.Join(", ", topics.Take(MaxNamed).Select(topic => $"'{topic}'")) + (topics.Length > MaxNamed ? " and more" : "");
        var trouble = topics is [] ? null
            : "Replace the remaining calls of DistributedPubSub.Get with HyperTokenPubSub.Get, because the two exchange no messages. "
                + $"These topics are left on Akka.NET's mediator: {names}.";
        if (trouble is not null && trouble != _lastWarning && _peer.Extension.LimitLog.WarnOf(nameof(MigrationWatch), trouble))
            _lastWarning = trouble;

        _peer.LifeCycle.SetCondition(ConditionSource.Migration, trouble);
    }

    private sealed record Check : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
