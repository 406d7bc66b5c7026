extern alias specs;

using specs::HyperToken.MultiNode.Service;
using Xunit.Sdk;

namespace HyperToken.EndToEnd.Tests;

public enum Libraries
{
    LatestRelease,
    Today,
}

/// <summary>The service of the multi-node specs, in a cluster whose processes run on today's libraries or on the released ones.</summary>
internal sealed class MixedService : IAsyncDisposable
{
    public const int BatchSize = 20;

    private const string QuickCluster = """
        akka.cluster { gossip-interval = 300 ms, leader-actions-interval = 200 ms, periodic-tasks-initial-delay = 200 ms }
        akka.cluster { seed-node-timeout = 1 s, retry-unsuccessful-join-after = 2 s }
        akka.remote.retry-gate-closed-for = 500 ms
        """;

    private static readonly string Program = Path.GetFileName(typeof(ServiceProgram).Assembly.Location);

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly List<ServiceNode> _nodes = [];
    private readonly Dictionary<ServiceNode, string> _settings = [];

    public IEnumerable<Number> Accepted => _nodes.SelectMany(node => node.Accepted);

    /// <summary>The deliveries to all members of the group.</summary>
    public IEnumerable<(Number Number, bool IsMarked)> Handled => _nodes.SelectMany(node => node.AsMember);

    /// <summary>The prefixes of the commands that start the nodes' next processes.</summary>
    public Dictionary<ServiceNode, string[]> CommandPrefixes { get; } = [];

    /// <summary>Is called again and again while a test waits.</summary>
    public Action? OnTick { get; set; }

    /// <summary>Adds a node with a named subscription, or with a member of the group.</summary>
    public ServiceNode Add(string name, bool hasFile = false, bool isMember = false)
    {
        var node = new ServiceNode(name, _folder);
        _nodes.Add(node);
        _settings[node] = $"""
            {QuickCluster}
            {ServiceProgram.InGroup} = {(isMember ? "on" : "off")}
            {(hasFile ? $"hypertoken.log.path = \"{FileOf(node).Replace('\\', '/')}\"" : "")}
            """;
        return node;
    }

    public string FileOf(ServiceNode node) => Path.Combine(_folder, $"{node.Name}.db");

    /// <summary>Starts a node, and waits until it has joined the cluster of a seed node, which may be itself, and has subscribed.</summary>
    public Task StartAsync(ServiceNode node, Libraries libraries, ServiceNode seed, string settings = "")
    {
        Start(node, libraries, seed, settings);
        return UntilAsync($"{node} is ready", () => node.IsReady);
    }

    public void Start(ServiceNode node, Libraries libraries, ServiceNode seed, string settings)
    {
        // The files of the command list the libraries of its folder, the native ones included.
        var folder = libraries == Libraries.Today ? AppContext.BaseDirectory : CopyRelease();
        node.Command =
        [
            .. CommandPrefixes.GetValueOrDefault(node, []), "dotnet", "exec",
            "--depsfile", Path.Combine(folder, "hypertoken.deps.json"),
            "--runtimeconfig", Path.Combine(folder, "hypertoken.runtimeconfig.json"),
            Path.Combine(folder, Program),
        ];
        node.Start([seed], $"{_settings[node]}\n{settings}");
    }

    public async Task StopAsync(ServiceNode node)
    {
        node.Stop();
        await UntilAsync($"{node} has stopped", () => node.HasEnded);
        await node.KillAsync();
    }

    /// <summary>Publishes a batch of messages, and waits until they are accepted.</summary>
    public Task PublishAsync(ServiceNode node)
    {
        var total = node.Accepted.Count + BatchSize;
        node.Publish(BatchSize);
        return UntilAsync($"{node} has published", () => node.Accepted.Count >= total);
    }

    /// <summary>Waits until the named subscriptions of some nodes have received all messages that were accepted so far.</summary>
    public Task UntilReceivedAsync(params ServiceNode[] nodes)
    {
        Number[] accepted = [.. Accepted];
        return UntilAsync("the named subscriptions hear everything", () => !nodes.Any(node => accepted.Any(node.Named.Lacks)));
    }

    /// <summary>Waits until the group has handled all messages that were accepted so far.</summary>
    public Task HandleAsync()
    {
        var accepted = Accepted.ToHashSet();
        return UntilAsync("the group handles everything", () => accepted.IsSubsetOf(Handled.Select(each => each.Number)));
    }

    /// <summary>Waits for a condition. A gap, disorder or an unmarked repetition in a named subscription fails the test.</summary>
    public Task UntilAsync(string goal, Func<bool> isReached) => UntilAsync(() => goal, () => Task.FromResult(isReached()));

    /// <inheritdoc cref="UntilAsync(string, Func{bool})"/>
    public async Task UntilAsync(Func<string> goal, Func<Task<bool>> isReached)
    {
        try
        {
            await Poll.UntilAsync(CheckAsync, goal);
        }
        catch (XunitException failure)
        {
            Assert.Fail(failure.Message + string.Concat(_nodes.Where(node => node.Life > 0).Select(node => $"\n{node}:\n{LogOf(node)}")));
        }

        Task<bool> CheckAsync()
        {
            _nodes.ForEach(node => node.ReadReports());
            Assert.Empty(_nodes.SelectMany(node => node.Gaps));
            OnTick?.Invoke();
            return isReached();
        }
    }

    /// <summary>Returns what the latest process of a node has logged so far.</summary>
    public static string LogOf(ServiceNode node)
    {
        using var log = new StreamReader(new FileStream(node.LogPath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return log.ReadToEnd();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.KillAsync()));
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Returns a folder with the service's program beside a copy of released libraries. It uses only their public API.</summary>
    private string CopyRelease()
    {
        var folder = Path.Combine(_folder, "release");
        if (Directory.Exists(folder))
            return folder;

        var release = ReleasedPrograms.Latest;
        foreach (var file in Directory.GetFiles(release, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(folder, Path.GetRelativePath(release, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        File.Copy(Path.Combine(AppContext.BaseDirectory, Program), Path.Combine(folder, Program));
        return folder;
    }
}
