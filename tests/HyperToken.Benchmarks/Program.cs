using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using HyperToken.Benchmarks;
using HyperToken.Benchmarks.Backplanes;
using HyperToken.Benchmarks.Channels;
using HyperToken.Benchmarks.Claims;
using HyperToken.Benchmarks.Cluster;
using HyperToken.Benchmarks.Crowded;
using HyperToken.Benchmarks.CutOff;
using HyperToken.Benchmarks.Encryption;
using HyperToken.Benchmarks.Groups;
using HyperToken.Benchmarks.Large;
using HyperToken.Benchmarks.Live;
using HyperToken.Benchmarks.Log;
using HyperToken.Benchmarks.Orders;
using HyperToken.Benchmarks.Overload;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Benchmarks.Requests;
using HyperToken.Benchmarks.Shell;
using HyperToken.Benchmarks.SlowLinks;
using HyperToken.Benchmarks.Steady;
using HyperToken.Benchmarks.Upkeep;

switch (args)
{
    case [] or ["--help" or "-h" or "-?" or "help", ..]:
        Console.Write(Usage.Text());
        return 0;
    case ["live", ..]:
        return await LiveRun.RunAsync(args[1..]);
    case ["slow-links", ..]:
        return await SlowLinksRun.RunAsync(args[1..]);
    case ["cut-off", ..]:
        return await CutOffRun.RunAsync(args[1..]);
    case ["overload", ..]:
        return await OverloadRun.RunAsync(args[1..]);
    case ["steady", ..]:
        return await SteadyRun.RunAsync(args[1..]);
    case ["cluster", ..]:
        return await ClusterRun.RunAsync(args[1..]);
    case ["publish", ..]:
        return await PublishRun.RunAsync(args[1..]);
    case [PublishNode.Verb, var system, var number, var total, var board, var hocon]
        when Contender.Named(system) is { } contender && int.TryParse(number, out var node) && int.TryParse(total, out var nodes):
        return await PublishNode.RunAsync(contender, node, nodes, board, hocon);
    case ["orders", ..]:
        return await OrdersRun.RunAsync(args[1..]);
    case ["cold-start", var packages, var checkout]:
        return await ColdStartRun.RunAsync(packages, checkout);
    case [OrdersNode.Verb, var name, var setup] when OrderSystem.Named(name) is { } system:
        return await OrdersNode.RunAsync(system, setup);
    case ["groups", ..]:
        return await GroupsRun.RunAsync(args[1..]);
    case [GroupNode.Verb, var name, var port, var role] when Enum.TryParse<MemberKind>(name, out var kind):
        return await GroupNode.RunAsync(kind, port, isMember: role == "member");
    case ["caches", ..]:
        return await BackplaneRun.Caches.RunAsync(args[1..]);
    case ["signalr", ..]:
        return await BackplaneRun.SignalR.RunAsync(args[1..]);
    case [BackplaneProcess.Verb, "caches", _, _, _]:
        return await new CacheProcess(args[2..]).RunAsync();
    case [BackplaneProcess.Verb, "signalr", _, _, _]:
        return await new HubProcess(args[2..]).RunAsync();
    case ["encryption"]:
        return await EncryptionRun.RunAsync();
    case ["catch-up"]:
        return await CatchUpRun.RunAsync();
    case [CatchUpRun.ReturningVerb, var seed, var count] when int.TryParse(count, out var expected):
        return await CatchUpRun.ReturnAsync(seed, expected);
    case ["backlog", ..]:
        return await BacklogRun.RunAsync(args[1..]);
    case [BacklogNode.Verb, var folder, .. var seeds]:
        return await BacklogNode.RunAsync(folder, seeds.FirstOrDefault());
    case ["claims", ..]:
        return await ClaimsRun.RunAsync(args[1..]);
    case ["records", ..]:
        return await RecordsRun.RunAsync(args[1..]);
    case ["requests", ..]:
        return await RequestsRun.RunAsync(args[1..]);
    case [RequestNode.Verb]:
        return await RequestNode.RunAsync();
    case ["channels", ..]:
        return await ChannelsRun.RunAsync(args[1..]);
    case [ChannelNode.Verb]:
        return await ChannelNode.RunAsync();
    case ["keeper", ..]:
        return await KeeperRun.RunAsync(args[1..]);
    case [ClaimAuthor.Verb, var count] when int.TryParse(count, out var stored):
        return await ClaimAuthor.RunAsync(stored);
    case ["crowded", ..]:
        return await CrowdedRun.RunAsync(args[1..]);
    case ["large", ..]:
        return await LargeRun.RunAsync(args[1..]);
    case ["start", var program, var other]:
        return await StartRun.RunAsync(program, other);
    case ["upkeep", ..]:
        return UpkeepReport.Run(args[1..]);
    case ["live-upkeep"]:
        return await LiveUpkeepRun.RunAsync();
    case ["shell", ..]:
        return await ShellRun.RunAsync(args[1..]);
    case ["ratios", ..]:
        return await MainRatios.RunAsync(args[1..]);
    case ["compare", ..]:
        return await Comparison.RunAsync(args[1..]);
    default:
        var isShort = args.Contains(Usage.Short);
        var summaries = BenchmarkSwitcher
            .FromAssembly(typeof(Usage).Assembly)
            .Run(args.Where(argument => argument != Usage.Short).ToArray(), new BenchmarkConfig(isShort));

        // Nothing selected, or a case that failed, must not look like success to a script.
        var isInfoRequest = args.Any(argument => argument is "--list" or "--info" or "--version");
        return isInfoRequest || (summaries.Any() && summaries.All(IsComplete)) ? 0 : 1;
}

static bool IsComplete(Summary summary) => !summary.HasCriticalValidationErrors && summary.Reports.All(report => report.Success);
