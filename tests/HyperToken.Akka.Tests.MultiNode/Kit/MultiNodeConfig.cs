using Akka.Configuration;

namespace HyperToken.MultiNode.Kit;

/// <summary>Names the nodes of a spec, and configures their actor systems.</summary>
public abstract class MultiNodeConfig
{
    private readonly List<RoleName> _roles = [];
    private readonly Dictionary<RoleName, Config> _nodes = [];

    /// <summary>The nodes.</summary>
    public IReadOnlyList<RoleName> Roles => _roles;

    /// <summary>The settings that all nodes share.</summary>
    public Config CommonConfig { get; protected init; } = Config.Empty;

    /// <summary>Whether links between nodes can be cut and slowed down.</summary>
    public bool TestTransport { get; protected init; }

    /// <summary>Adds a node.</summary>
    protected RoleName Role(string name)
    {
        var role = new RoleName(name);
        _roles.Add(role);
        return role;
    }

    /// <summary>Configures some of the nodes differently.</summary>
    protected void NodeConfig(IEnumerable<RoleName> roles, IEnumerable<Config> configs)
    {
        var config = configs.Aggregate((first, next) => first.WithFallback(next));
        foreach (var role in roles)
            _nodes.Add(role, config);
    }

    internal Config Of(RoleName role)
    {
        var adapters = TestTransport ? "akka.remote.dot-netty.tcp.applied-adapters = [trttl]" : "";
        return _nodes.GetValueOrDefault(role, Config.Empty).WithFallback(CommonConfig).WithFallback($"{NodeDefaults.Hocon}\n{adapters}")
            .WithFallback(Akka.TestKit.TestKitBase.DefaultConfig);
    }
}
