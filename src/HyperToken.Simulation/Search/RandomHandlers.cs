using HyperToken.Overlay.Handlers;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates random handlers for a <see cref="RandomService"/>: some throw, hang, park messages or cannot read them. Also acts as the
/// operator, who retries parked messages, rewinds subscriptions, and finally deploys working handlers.
/// </summary>
internal sealed class RandomHandlers(SimulatedService service, Dice dice)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Publication, Reaction> _poisoned = [];
    private readonly Dictionary<SimulatedProcess, bool> _runsOldRelease = [];
    private readonly int _failurePercent = dice.OneOf(0, 2, 2, 10);
    private readonly int _rewindPercent = dice.OneOf(0, 0, 20);
    private readonly int _unreadableEvery = dice.OneOf(int.MaxValue, int.MaxValue, 7, 40);

    /// <summary>Whether working handlers have been deployed, which read and confirm every message.</summary>
    public bool HaveStoppedFailing { get; set; }

    /// <summary>Generates the handler of one subscription. All members of a group run the same handler.</summary>
    public SimulatedHandler Generate()
    {
        var (keys, concurrency) = (dice.OneOf(0, 0, 1, 5), dice.OneOf(1, 1, 4));
        var rules = new HandlerRules
        {
            MaxConcurrency = concurrency,
            MaxUnconfirmed = concurrency,
            NeedsOrder = keys > 0,
            MaxAttempts = dice.OneOf(1, 3, int.MaxValue),
            Backoff = TimeSpan.FromSeconds(dice.OneOf(0.05, 1)),
            MaxBackoff = TimeSpan.FromSeconds(10),
            Timeout = Timeout,
        };
        return new SimulatedHandler
        {
            Rules = keys == 0 && dice.Chance(50) ? null : rules,
            KeyOf = keys == 0 ? null : message => (int)(message.Number % (ulong)keys),
            // An old release cannot read one topic message in every _unreadableEvery. The remainder 3 is arbitrary.
            // Broadcasts have an empty topic, and are always readable.
            CanRead = (message, process) =>
                HaveStoppedFailing || message.Topic.Length == 0 || message.Index % _unreadableEvery != 3 || !RunsOldRelease(process),
            React = React,
        };
    }

    /// <summary>
    /// Retries parked messages or rewinds each subscription at random intervals, sometimes through a node that does not run the
    /// subscription. The operator does nothing if no handler can fail.
    /// </summary>
    public void ScheduleOperatorActions() => service.After(dice.UpTo(40), () =>
    {
        foreach (var (node, key) in service.Nodes.SelectMany(node => node.Subscribers.Select(each => (node, each.Key))))
        {
            var asked = (node.IsClusterMember ? dice.OneOf([.. service.Nodes]) : node).Process;
            var name = new CursorName { Node = key.IsGroup ? "" : node.Name, Topic = key.Topic, Name = key.Name, IsGroup = key.IsGroup };
            SteeringRequest request = !HaveStoppedFailing && dice.Chance(_rewindPercent)
                ? new RewindSubscription(name, Lookback: TimeSpan.FromDays(10))
                : new RetryOrSkipMessages(name, Id: null, IsRetry: true);
            if (_failurePercent > 0 || service.LogSettings.DurableTopics.Count > 0)
                asked.Do(() => asked.Components.Signal(new LogRequest(request)));
        }

        ScheduleOperatorActions();
    });

    private bool RunsOldRelease(SimulatedProcess process) =>
        _runsOldRelease.TryGetValue(process, out var isOld) ? isOld : _runsOldRelease[process] = dice.Chance(50);

    /// <summary>
    /// Decides the outcome of an attempt. A poison message causes the same failure on every attempt. Other messages fail at random.
    /// </summary>
    private Reaction React(Publication message, int attempt)
    {
        if (HaveStoppedFailing)
            return default;
        if (!_poisoned.TryGetValue(message, out var poison))
            _poisoned[message] = poison = dice.Chance(_failurePercent / 2) ? RandomFailure() : default;

        return poison == default && dice.Chance(_failurePercent) ? RandomFailure() : poison;
    }

    private Reaction RandomFailure() => dice.OneOf(
        new Reaction(AttemptOutcome.Throws),
        new Reaction(AttemptOutcome.Throws),
        new Reaction(AttemptOutcome.Parks),
        new Reaction(AttemptOutcome.Forgets),
        new Reaction(dice.OneOf(AttemptOutcome.Confirms, AttemptOutcome.Throws), dice.UpTo(dice.OneOf(8, 40))));
}
