using System.CommandLine;
using System.CommandLine.Help;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Configuration;
using HyperToken.Node.MessageLog;
using HyperToken.Node.Peer.FileTransfer;
using HyperToken.Relay.Overlay;

namespace HyperToken.Node.Peer;

/// <summary>The verb <c>peer</c>: reads its options and runs it.</summary>
internal sealed class PeerCommand
{
    public const string DefaultListen = "127.0.0.1:4100";

    private readonly NetworkOptions _network = new(
        "Address to listen on for connections from other peers", DefaultListen, defaultLogLevel: "warning");
    private readonly Option<string?> _strategy = StrategyOption.Create();

    private readonly Option<bool> _leaf = new("--leaf")
    {
        Description = "Run as a leaf, which makes only outgoing connections, for example behind a firewall. "
            + "Requires --join or --contacts, and always uses the hybrid strategy",
    };
    private readonly FileTransferOptions _files = new();
    private readonly SubscriptionOptions _subscription = new();

    private PeerCommand()
    {
    }

    public static Command Create()
    {
        var peer = new PeerCommand();
        var command = new Command(
            "peer", "Runs one peer on the network. It broadcasts the lines you type and prints the broadcasts of other peers.");
        peer._network.AddTo(command, [peer._leaf, peer._strategy, .. peer._subscription.All, .. peer._files.All]);
        command.Validators.Add(result =>
        {
            if (result.GetValue(peer._leaf))
                peer._network.ValidateLeaf(result);
        });
        command.SetAction(peer.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(PeerHelp.Text) });
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var settings = _network.Read(parsed, () => Compose(parsed));
        var files = _files.FilesToSend(parsed, HyperTokenSettings.Create(settings.Config).Peer.Broadcast.MaxPayloadBytes);
        var folder = _files.OpenFolder(parsed);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        using var output = _network.OpenOutput(parsed);
        return await new PeerRun(settings, parsed.GetValue(_leaf), files, folder, _subscription.Read(parsed), output)
            .RunAsync(signals.Token);
    }

    /// <summary>Reads the configuration, and rejects invalid settings before anything runs with them.</summary>
    private Config Compose(ParseResult parsed)
    {
        var strategy = parsed.GetValue(_strategy) is { } name ? $"hypertoken.strategy = {name}" : "";
        var config = _network.Configure(
            parsed, ConfigurationFactory.ParseString(strategy).WithFallback(ActorSystemConfig.Read(_network.ConfigPath(parsed))));

        // Called only because it throws if a setting is invalid.
        OverlayListenerSettings.Create(config);
        return config;
    }
}
