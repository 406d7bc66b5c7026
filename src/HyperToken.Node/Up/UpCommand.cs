using System.CommandLine;
using System.CommandLine.Help;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Logs;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Node.Up;

/// <summary>The verb <c>up</c>: reads its options and runs it.</summary>
internal sealed class UpCommand
{
    private readonly Option<int> _peers = NumberOption.Of(
        "--peers", "Number of peers to start in this process", min: 1, max: UpSettings.MaxPeers, defaultValue: 100);
    private readonly Option<int> _joinRate = NumberOption.Of(
        "--join-rate", "Maximum number of peers to start per second", min: 1, max: 100_000, defaultValue: 200);
    private readonly Option<string?> _strategy = StrategyOption.Create();
    private readonly Option<string?> _preset = PresetOption();
    private readonly Option<string?> _links = LinksOption();
    private readonly Option<int?> _k = NumberOption.Of(
        "--k",
        "Kademlia's k: the bucket size of the routing table and the number of results of a lookup. "
        + "With broadcast.plan = epidemic in --config, also the number of contacts that a broadcast is forwarded to",
        min: 1,
        max: 255);
    private readonly Option<int?> _alpha = NumberOption.Of(
        "--alpha", "Kademlia's alpha: the number of concurrent queries in a lookup until it has found the closest peers", min: 1, max: 32);
    private readonly Option<int?> _ttl = NumberOption.Of(
        "--ttl",
        "Hop limit of broadcasts with the naive strategy, or with broadcast.plan = epidemic in --config. "
        + "Tree broadcasts, the default, always have a limit of 64",
        min: 1,
        max: 255);
    private readonly Option<ulong> _seed = NumberOption.OfUInt64(
        "--seed",
        "Random seed. Runs with the same seed have the same peer ids and random choices, but not the same timing",
        defaultValue: 1);
    private readonly StoreOption _claims = StoreOption.Claims(
        "All peers of this process share the file. Use the same --seed to give them the same ids again");
    private readonly Option<string?> _config = CommonOptions.Config();
    private readonly Option<string?> _input =
        new("--input") { Description = "Read lines from this file, not from standard input", HelpName = "FILE" };
    private readonly Option<bool> _json = CommonOptions.Json();

    private readonly LogLevelOption _logLevel = new("warning");
    private readonly AdminOptions _admin = new();

    private UpCommand()
    {
    }

    public static Command Create()
    {
        var up = new UpCommand();
        var command = new Command(
            "up", "Starts a network of peers in this process. Each line you type is broadcast by a random peer and reaches all others.");
        foreach (var option in (Option[])
        [
            up._peers, up._strategy, up._preset, up._links, up._joinRate, up._k, up._alpha, up._ttl, up._seed, up._claims, up._config,
            up._input, up._json,
        ])
            command.Options.Add(option);

        up._logLevel.AddTo(command);
        up._admin.AddTo(command);
        command.SetAction(up.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(UpHelp.Text) });
        return command;
    }

    internal UpSettings Read(ParseResult parsed)
    {
        var claims = ConfigurationFactory.ParseString(_claims.ToHocon(parsed));
        var config = _logLevel.Apply(parsed, claims.WithFallback(UpSettings.MergeConfig(
            parsed.GetValue(_config),
            parsed.GetValue(_strategy),
            parsed.GetValue(_links),
            parsed.GetValue(_k),
            parsed.GetValue(_alpha),
            parsed.GetValue(_ttl),
            parsed.GetValue(_preset))));
        return new UpSettings
        {
            Peers = parsed.GetValue(_peers),
            JoinRate = parsed.GetValue(_joinRate),
            Seed = parsed.GetValue(_seed),
            InputPath = parsed.GetValue(_input),
            Json = parsed.GetValue(_json),
            Admin = _admin.Read(parsed),
            Config = config,
            HyperToken = HyperTokenSettings.Create(config),
        };
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var settings = Read(parsed);

        // --ttl limits only broadcasts that follow no tree: epidemic ones, and those of the naive strategy, which auto may choose.
        if (parsed.GetValue(_ttl) is not null
            && settings.HyperToken.Peer
                is { Strategy: not (RoutingStrategy.Naive or RoutingStrategy.Auto), Broadcast.Plan: not BroadcastPlan.Epidemic })
            await parsed.InvocationConfiguration.Error.WriteLineAsync(
                "hypertoken: --ttl changes nothing here: broadcasts along a tree always have 64 hops.");

        var terminal = new UpTerminal(settings);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        var lines = terminal.OpenLines();
        await using var output = terminal.OpenOutput();
        return await new UpRun(settings, lines, output).RunAsync(signals.Token);
    }

    private static Option<string?> PresetOption()
    {
        var option = new Option<string?>("--supernode-preset")
        {
            Description = "How soon a peer may become a supernode: quick (after seconds, default) or standard (after an hour; "
                + "until then, peers elect supernodes)",
            HelpName = "NAME",
        };
        option.Validators.Add(result =>
        {
            var text = result.GetValue(option);
            if (SupernodePreset.All.All(preset => preset.Name != text))
                result.AddError(
                    $"--supernode-preset is '{text}'; allowed: {string.Join(", ", SupernodePreset.All.Select(preset => preset.Name))}");
        });
        return option;
    }

    private static Option<string?> LinksOption()
    {
        var option = new Option<string?>("--links")
        {
            Description =
                "How the peers of this process exchange messages: direct (as objects, default) or pipe (as bytes, like over a network)",
            HelpName = "KIND",
        };
        option.Validators.Add(result =>
        {
            var text = result.GetValue(option);

            // Enum.TryParse also accepts any number.
            if (!Enum.TryParse<LinkKind>(text, ignoreCase: true, out _) || int.TryParse(text, out _))
                result.AddError($"--links is '{text}'; allowed: direct, pipe");
        });
        return option;
    }
}
