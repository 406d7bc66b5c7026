namespace HyperToken.MultiNode.Kit;

/// <summary>The settings of every node, under our kit and under Akka.NET's.</summary>
internal static class NodeDefaults
{
    public const string Hocon = """
        akka {
          loggers = ["Akka.Event.DefaultLogger"]
          loglevel = INFO
          stdout-loglevel = WARNING
          log-dead-letters = off
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }

          # As in production. Otherwise a node that restarts at its address can stay unreachable: see hocon/cluster.conf.
          remote.use-passive-connections = off

          # A node that has failed ends at once, so that the failure stands at the end of its log.
          coordinated-shutdown.run-by-clr-shutdown-hook = off

          # On a busy machine a cold start takes longer than the defaults allow.
          logger-startup-timeout = 60 s
          remote.startup-timeout = 60 s
          test.startup-timeout = 60 s

          # Idle nodes wake less often, which leaves the cores to those that have work.
          scheduler.tick-duration = 33 ms
          remote.dot-netty.tcp {
            server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            client-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
          }
        }
        """;
}
