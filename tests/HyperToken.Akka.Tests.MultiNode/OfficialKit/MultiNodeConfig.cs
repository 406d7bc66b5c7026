using Akka.Configuration;

namespace HyperToken.MultiNode.Kit;

/// <summary>Gives nodes under Akka.NET's kit the settings that they have under ours.</summary>
public abstract class MultiNodeConfig : Akka.Remote.TestKit.MultiNodeConfig
{
    protected new Config CommonConfig
    {
        set => base.CommonConfig = value.WithFallback($$"""
            {{NodeDefaults.Hocon}}

            # The kit turns these off, but the specs check how a node leaves.
            akka.coordinated-shutdown { terminate-actor-system = on, run-by-actor-system-terminate = on }

            # A node waits at a barrier while others wait for a condition, which may take two minutes.
            akka.testconductor { barrier-timeout = 150 s, connect-timeout = 60 s, client-reconnects = 60 }
            """);
    }
}
