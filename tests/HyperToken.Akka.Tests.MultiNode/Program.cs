using Akka.Configuration;
using HyperToken.MultiNode.Deployments;
using HyperToken.MultiNode.Kit;
using HyperToken.MultiNode.Orders;
using HyperToken.MultiNode.PeerGroups;
using HyperToken.MultiNode.Service;

namespace HyperToken.MultiNode;

/// <summary>Runs the specs that the command line names, or all. For each node of a spec, the program starts itself again.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is [NodeProcess.Flag, var name, var node] && SpecRunner.Find(name) is { } type && int.TryParse(node, out var index))
            return await ConductorClient.RunNodeAsync(type, index);
        if (arguments is [ServiceProgram.Flag, var nodeName, var life, var settings])
            return await RunServiceAsync(nodeName, int.Parse(life), settings);
        if (arguments is [PeerGroupProgram.Flag, var host, var peers, var bootstrap, var hocon])
            return await PeerGroupProgram.RunAsync(host, int.Parse(peers), bootstrap, hocon);
        if (arguments is [ShopChecker.Flag, var logs, var until])
            return ShopChecker.Run(logs, until);

        var (runner, specs) = (new SpecRunner(), new HashSet<Type>());
        while (arguments.Length > 0)
        {
            switch (arguments)
            {
                case ["--logs", { Length: > 0 } folder, .. var rest]:
                    (runner.Logs, arguments) = (folder, rest);
                    break;
                case ["--parallel", var number, .. var rest] when int.TryParse(number, out var count) && count > 0:
                    (runner.Parallelism, arguments) = (count, rest);
                    break;
                case [var word, .. var rest] when SpecRunner.Find(word) is { } spec:
                    specs.Add(spec);
                    arguments = rest;
                    break;
                default:
                    return Refuse($"'{arguments[0]}' is neither a spec nor an option with a valid value.");
            }
        }

        try
        {
            var results = await runner.RunAsync(specs.Count > 0 ? specs : SpecRunner.Specs, Console.Out);
            var failed = results.Count(result => !result.HasPassed);
            Console.WriteLine($"{results.Count - failed} passed, {failed} failed. Logs: {Path.GetFullPath(runner.Logs)}");
            return failed == 0 ? 0 : 1;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Refuse($"The logs cannot be written: {failure.Message}");
        }
    }

    private static Task<int> RunServiceAsync(string node, int life, Config settings) =>
        settings.GetBoolean(PlainProgram.IsChosen) ? PlainProgram.RunAsync(node, life, settings)
        : settings.HasPath(ParkingProgram.Group) ? ParkingProgram.RunAsync(node, life, settings)
        : settings.GetBoolean(RecordProgram.IsChosen) ? RecordProgram.RunAsync(node, life, settings)
        : settings.GetBoolean(ShardedProgram.IsChosen) ? ShardedProgram.RunAsync(node, life, settings)
        : settings.GetBoolean(OrdersProgram.IsChosen) ? OrdersProgram.RunAsync(node, life, settings)
        : settings.HasPath(HostedProgram.Url) ? HostedProgram.RunAsync(node, life, settings)
        : ServiceProgram.RunAsync(node, life, settings);

    private static int Refuse(string reason)
    {
        Console.Error.WriteLine($"""
            {reason}
            Arguments: [SPEC ...] [--logs FOLDER] [--parallel COUNT]
            Specs: {string.Join(", ", SpecRunner.Specs.Select(spec => spec.Name))}
            """);
        return 2;
    }
}
