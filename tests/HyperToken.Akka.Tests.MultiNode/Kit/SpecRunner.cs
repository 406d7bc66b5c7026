using System.Collections.Concurrent;
using HyperToken.MultiNode.Service;
using HyperToken.MultiNode.Specs;

namespace HyperToken.MultiNode.Kit;

/// <summary>Finds the specs, and runs them side by side.</summary>
internal sealed class SpecRunner
{
    /// <summary>All specs of this project.</summary>
    public static IReadOnlyList<Type> Specs { get; } =
        [.. typeof(SpecRunner).Assembly.GetTypes().Where(IsSpec).OrderBy(type => type.Name, StringComparer.Ordinal)];

    /// <summary>The folder that gets <c>SPEC/NODE.log</c>.</summary>
    public string Logs { get; set; } = Path.Combine("TestResults", "specs");

    /// <summary>How many specs run at once. While one waits for a time-out, another can use the cores.</summary>
    public int Parallelism { get; set; } = Environment.ProcessorCount;

    public static Type? Find(string name) => Specs.FirstOrDefault(spec => spec.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <param name="specs">The specs to run.</param>
    /// <param name="progress">Gets the figures that specs print, and the result of each as it ends.</param>
    public async Task<IReadOnlyCollection<SpecResult>> RunAsync(IEnumerable<Type> specs, TextWriter progress)
    {
        var results = new ConcurrentQueue<SpecResult>();

        // This spec waits for Akka's default time-outs for minutes, so it runs beside the others and does not count.
        var idle = specs.Where(spec => spec == typeof(NothingMissedSpec)).ToArray();
        await Task.WhenAll(RunAllAsync(idle), RunAllAsync(specs.Except(idle)));
        return results;

        Task RunAllAsync(IEnumerable<Type> some) =>
            Parallel.ForEachAsync(some, new ParallelOptions { MaxDegreeOfParallelism = Parallelism }, async (spec, _) =>
            {
                var result = await RunAsync(spec, progress);
                results.Enqueue(result);
                await progress.WriteLineAsync(result.ToString());
            });
    }

    private static bool IsSpec(Type type) =>
        !type.IsAbstract && (type.IsSubclassOf(typeof(MultiNodeSpec)) || type.IsSubclassOf(typeof(ServiceSpec)));

    private Task<SpecResult> RunAsync(Type spec, TextWriter progress)
    {
        var logs = Directory.CreateDirectory(Path.Combine(Logs, spec.Name)).FullName;
        return spec.IsSubclassOf(typeof(ServiceSpec))
            ? ((ServiceSpec)Activator.CreateInstance(spec, logs, progress)!).RunAsync()
            : MultiNodeRun.RunAsync(spec, logs);
    }
}
