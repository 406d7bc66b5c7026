using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates random handlers for a <see cref="RandomService"/>: some throw, hang, crash, postpone or park messages, or cannot read them.
/// Also acts as the operator, who retries parked messages, rewinds subscriptions, and finally deploys working handlers.
/// </summary>
internal sealed class RandomHandlers(SimulatedService service, Dice dice)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Publication, Reaction> _poisoned = [];
    private readonly Dictionary<SimulatedProcess, bool> _runsOldRelease = [];
    private readonly int _failurePercent = dice.OneOf(0, 2, 2, 10);
    private readonly int _rewindPercent = dice.OneOf(0, 0, 20);
    private readonly int _unreadableEvery = dice.OneOf(int.MaxValue, int.MaxValue, 7, 40);

    /// <summary>Postponements draw from their own dice, so that a seed without them keeps its faults.</summary>
    private readonly Dice _postponeDice = OwnDice(service, "postponements");
    private readonly int _postponePercent = OwnDice(service, "share of postponements").OneOf(0, 0, 10, 60);
    private int _crashesLeft = dice.OneOf(0, 0, 2, 4);
    private int _hangsLeft = dice.OneOf(0, 1, 3);
    private Instant _outageUntil;

    /// <summary>Whether only poison messages still fail, and the operator does nothing.</summary>
    public bool AreCalm { get; set; }

    /// <summary>Whether working handlers have been deployed, which read and confirm every message.</summary>
    public bool HaveStoppedFailing { get; set; }

    /// <summary>Generates the handler of one subscription. All members of a group run the same handler.</summary>
    public SimulatedHandler Generate()
    {
        var keys = dice.OneOf(0, 0, 1, 5);
        var concurrency = dice.OneOf(1, 1, 4);
        var rules = new HandlerRules
        {
            MaxConcurrency = concurrency,
            MaxUnconfirmed = concurrency,
            MaxHung = HandlerRules.MaxHungHandlers,
            NeedsOrder = keys > 0,
            MaxAttempts = dice.OneOf(1, 3, int.MaxValue),
            Backoff = TimeSpan.FromSeconds(dice.OneOf(0.05, 1)),
            MaxBackoff = TimeSpan.FromSeconds(10),
            Timeout = Timeout,
        };
        var isActor = keys == 0 && dice.Chance(50);
        return new SimulatedHandler
        {
            Rules = isActor ? null : rules,
            KeyOf = keys == 0 ? null : message => (int)(message.Number % (ulong)keys),
            CanRead = (message, process) => HaveStoppedFailing || IsReadable(message) || !RunsOldRelease(process),

            // Nothing can help the only actor of a subscription once it hangs.
            React = (message, _) => React(message) is var reaction && isActor && reaction.Outcome == AttemptOutcome.Hangs
                ? new Reaction(AttemptOutcome.Throws)
                : reaction,
        };
    }

    /// <summary>Whether all handlers can read a message, and would confirm it.</summary>
    public bool IsHealthy(MessageHistory message) => IsReadable(message) && PoisonOf((Publication)message) == default;

    /// <summary>An outdated handler cannot read one topic message in every few. The remainder 3 is arbitrary.</summary>
    public bool IsReadable(MessageHistory message) => message.Topic.Length == 0 || ((Publication)message).Index % _unreadableEvery != 3;

    /// <summary>
    /// Retries parked messages or rewinds each subscription at random intervals, sometimes through a node that does not run the
    /// subscription.  Now and then, an outage begins in which every attempt fails.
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
            if (HaveStoppedFailing || (!AreCalm && (_failurePercent > 0 || service.LogSettings.DurableTopics.Count > 0)))
                asked.Do(() => asked.Components.Steer(request));
        }

        if (_failurePercent > 0 && dice.Chance(10))
            _outageUntil = service.Now + dice.UpTo(40);

        ScheduleOperatorActions();
    });

    private static Dice OwnDice(SimulatedService service, string purpose) =>
        new(new RandomSource(service.Seed ^ StatelessRandom.Salt(purpose)));

    private bool RunsOldRelease(SimulatedProcess process) =>
        _runsOldRelease.TryGetValue(process, out var isOld) ? isOld : _runsOldRelease[process] = dice.Chance(50);

    /// <summary>
    /// Decides the outcome of an attempt. A poison message causes the same failure on every attempt. Other messages fail at random.
    /// </summary>
    private Reaction React(Publication message) => PoisonOf(message) switch
    {
        _ when HaveStoppedFailing => default,

        // The back-off after more crashes would outlast the run.
        { Outcome: AttemptOutcome.EndsProcess } when _crashesLeft-- <= 0 => new Reaction(AttemptOutcome.Throws),
        var poison when poison != default || AreCalm => poison,
        _ when service.Now < _outageUntil => new Reaction(AttemptOutcome.Throws),
        _ when _postponeDice.Chance(_postponePercent) =>
            new Reaction(AttemptOutcome.Postpones) { RetryDelay = _postponeDice.UpTo(_postponeDice.OneOf(2, 20, 150)) },
        _ => dice.Chance(_failurePercent) ? RandomFailure() : default,
    };

    private Reaction PoisonOf(Publication message) => _poisoned.TryGetValue(message, out var poison)
        ? poison
        : _poisoned[message] = !dice.Chance(_failurePercent / 2) ? default
            : dice.Chance(25) ? new Reaction(AttemptOutcome.EndsProcess)
            : dice.Chance(25) && _hangsLeft-- > 0 ? new Reaction(AttemptOutcome.Hangs)
            : RandomFailure();

    private Reaction RandomFailure() => dice.OneOf(
        new Reaction(AttemptOutcome.Throws),
        new Reaction(AttemptOutcome.Throws),
        new Reaction(AttemptOutcome.Parks),
        new Reaction(AttemptOutcome.Forgets),
        new Reaction(dice.OneOf(AttemptOutcome.Confirms, AttemptOutcome.Throws), dice.UpTo(dice.OneOf(8, 40))));
}
