using System.Globalization;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport;

namespace HyperToken.MultiNode.Kit;

/// <summary>Lets one node of a spec cut the links of others, or end them.</summary>
public sealed class TestConductor
{
    private const double BytesPerMegabit = 125_000;
    private readonly IReadOnlyList<RoleName> _roles;
    private readonly ConductorClient _client;
    private readonly ActorSystem _system;
    private IReadOnlyList<Address> _addresses = [];

    internal TestConductor(IReadOnlyList<RoleName> roles, ConductorClient client, ActorSystem system) =>
        (_roles, _client, _system) = (roles, client, system);

    /// <summary>Blocks the traffic between two nodes.</summary>
    /// <param name="node">The node that drops what it sends, receives, or both.</param>
    /// <param name="target">The other node.</param>
    /// <param name="direction">The direction of the dropped traffic.</param>
    public Task Blackhole(RoleName node, RoleName target, ThrottleTransportAdapter.Direction direction) =>
        Throttle(node, target, direction, 0);

    /// <summary>Unblocks the traffic.</summary>
    public Task PassThrough(RoleName node, RoleName target, ThrottleTransportAdapter.Direction direction) =>
        Throttle(node, target, direction, -1);

    /// <summary>Limits the bandwidth between two nodes, in megabits a second.</summary>
    public Task Throttle(RoleName node, RoleName target, ThrottleTransportAdapter.Direction direction, float rateMBit) =>
        _client.AskAsync(IndexOf(node), FormattableString.Invariant($"throttle {IndexOf(target)} {direction} {rateMBit}"));

    /// <summary>Kills the process of a node. The others need not wait for it at barriers any more.</summary>
    /// <param name="node">The node.</param>
    /// <param name="exitValue">Has no effect here: the process is not asked.</param>
    public Task Exit(RoleName node, int exitValue) => _client.AskAsync(IndexOf(node), "exit");

    /// <summary>Announces this node's address, and waits for the addresses of all other nodes.</summary>
    internal IReadOnlyList<Address> Start()
    {
        _client.CommandHandler = ObeyAsync;
        var addresses = _client.StartAsync(((ExtendedActorSystem)_system).Provider.DefaultAddress.ToString()).GetAwaiter().GetResult();
        return _addresses = [.. addresses.Select(Address.Parse)];
    }

    internal Task EnterAsync(string barrier) => _client.EnterAsync(barrier);

    private int IndexOf(RoleName role) => _roles.ToList().IndexOf(role);

    /// <summary>Executes a command from a node: <c>throttle TARGET DIRECTION RATE</c>.</summary>
    private Task ObeyAsync(string command)
    {
        var words = command.Split(' ');
        var rate = float.Parse(words[3], CultureInfo.InvariantCulture);
        ThrottleMode mode = rate switch
        {
            < 0 => Unthrottled.Instance,
            0 => Akka.Remote.Transport.Blackhole.Instance,
            _ => new TokenBucket(1000, rate * BytesPerMegabit, 0, 0),
        };
        var target = _addresses[int.Parse(words[1], CultureInfo.InvariantCulture)];
        var direction = Enum.Parse<ThrottleTransportAdapter.Direction>(words[2]);
        return ((IRemoteActorRefProvider)((ExtendedActorSystem)_system).Provider).Transport.ManagementCommand(
            new SetThrottle(target, direction, mode));
    }
}
