using Akka.Actor;
using Petabridge.Cmd.Host;

namespace Petabridge.Cmd.Cluster;

/// <summary>Stands in for two of pbm's commands for clusters.</summary>
public sealed class ClusterCommands : CommandPaletteHandler
{
    private ClusterCommands()
        : base(new CommandPalette("cluster", [new("show", "", []), new("leave", "", [])]))
    {
    }

    public static ClusterCommands Instance { get; } = new();

    public override Props HandlerProps => Props.Create<Handler>();

    private sealed class Handler : CommandHandlerActor
    {
        public Handler()
            : base(Instance.Palette)
        {
            var cluster = Akka.Cluster.Cluster.Get(Context.System);
            Process("show", _ => Sender.Tell(new CommandResponse(string.Join('\n', cluster.State.Members))));
            Process("leave", _ =>
            {
                Sender.Tell(new CommandResponse($"{cluster.SelfAddress} is leaving."));
                cluster.Leave(cluster.SelfAddress);
            });
        }
    }
}
