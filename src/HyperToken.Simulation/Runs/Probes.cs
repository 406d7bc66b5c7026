using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Runs;

/// <summary>Direct messages between random live peers, and acknowledged broadcasts. Any worker may record their outcomes.</summary>
internal sealed class Probes(SimulationWorld world)
{
    /// <summary>The type of these messages, which do not count among the simulation's broadcasts.</summary>
    public const string MessageType = "probe";

    /// <summary>How long an acknowledged broadcast waits for its count.</summary>
    public static readonly TimeSpan CountLimit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly RandomSource _random = new(world.Options.Seed ^ StatelessRandom.Salt("probes"));
    private readonly Lock _lock = new();
    private readonly Dictionary<MessageId, Instant> _sentAt = [];
    private readonly List<int> _deliveryMicros = [];
    private readonly List<SendOutcome> _outcomes = [];
    private readonly List<ReachKnown> _counts = [];

    /// <summary>The number of sends and counts that have ended.</summary>
    public int Ended => _outcomes.Count + _counts.Count;

    public IReadOnlyList<ReachKnown> Counts => _counts;

    /// <summary>Schedules direct messages. Returns their number, which is 0 with fewer than two live peers.</summary>
    public int ScheduleSends(int count)
    {
        var peers = world.Honest.ToArray();
        if (peers.Length < 2)
            return 0;

        for (var number = 0; number < count; number++)
        {
            var sender = _random.Next(peers.Length);
            var target = (sender + 1 + _random.Next(peers.Length - 1)) % peers.Length;
            world.Commands.Add(peers[sender].Index, world.Loop.Now + (number * Interval), new PeerCommand.Send(peers[target].Contact.Id));
        }

        return count;
    }

    public void ScheduleCounts(int count)
    {
        var peers = world.Honest.ToArray();
        for (var number = 0; number < count; number++)
            world.Commands.Add(peers[_random.Next(peers.Length)].Index, world.Loop.Now + (number * Interval), PeerCommand.Count.Instance);
    }

    /// <summary>A send that fails at once has ended before this call. Only deliveries are timed, so that does no harm.</summary>
    public void OnSent(MessageId id, Instant now)
    {
        lock (_lock)
            _sentAt[id] = now;
    }

    public void OnCompleted(SendCompleted completed, Instant now)
    {
        lock (_lock)
        {
            _outcomes.Add(completed.Outcome);
            if (_sentAt.Remove(completed.Id, out var sentAt) && completed.Outcome == SendOutcome.Delivered)
                _deliveryMicros.Add((int)(now - sentAt).TotalMicroseconds);
        }
    }

    public void OnCounted(ReachKnown count)
    {
        lock (_lock)
            _counts.Add(count);
    }

    /// <summary>Returns null if nothing was sent.</summary>
    public SendFigures? Figures()
    {
        if (_outcomes.Count == 0)
            return null;

        _deliveryMicros.Sort();
        return new SendFigures(
            _outcomes.Count,
            Failed: _outcomes.Count(outcome => outcome != SendOutcome.Delivered),
            DeliveryStatistics.Percentiles(_deliveryMicros));
    }
}
