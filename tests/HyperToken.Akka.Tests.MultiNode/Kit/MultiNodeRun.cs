using System.Diagnostics;
using System.Reflection;
using System.Threading.Channels;

namespace HyperToken.MultiNode.Kit;

/// <summary>
/// Runs a spec: starts a process for each node, and is their conductor. It lets them pass barriers together, and forwards commands
/// between them.
/// </summary>
internal sealed class MultiNodeRun : IAsyncDisposable
{
    private const int LinesShown = 30;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);
    private readonly IReadOnlyList<RoleName> _roles;
    private readonly string _logs;
    private readonly NodeProcess[] _nodes;
    private readonly HashSet<int> _running;
    private readonly Dictionary<int, (string Request, string Text)> _waiting = [];
    private readonly Channel<(int Node, string? Line)> _said = Channel.CreateUnbounded<(int, string?)>();

    private MultiNodeRun(Type spec, string logs)
    {
        (_roles, _logs) = (RolesOf(spec), logs);
        _running = [.. Enumerable.Range(0, _roles.Count)];
        _nodes = [.. _running.Select(node =>
            new NodeProcess([NodeProcess.Flag, spec.Name, $"{node}"], LogOf(node), line => _said.Writer.TryWrite((node, line))))];
    }

    /// <summary>Runs a spec until all nodes have ended, or one has failed.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="logs">The folder for the logs of its nodes.</param>
    public static async Task<SpecResult> RunAsync(Type spec, string logs)
    {
        var clock = Stopwatch.StartNew();
        await using var run = new MultiNodeRun(spec, logs);
        var failure = await run.ConductAsync();
        return new SpecResult(spec.Name, clock.Elapsed, failure is null ? null : $"{failure}\n{run.Places()}\nLogs: {logs}");
    }

    /// <summary>Splits a line into the request and its text.</summary>
    public static (string Request, string Text) Split(string line) =>
        line.Split('\t', 2) is [var request, var text] ? (request, text) : (line, "");

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    private static IReadOnlyList<RoleName> RolesOf(Type spec)
    {
        // As with Akka.NET's kit, one of the constructors takes the configuration.
        var config = spec.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
            .SelectMany(constructor => constructor.GetParameters())
            .Single(parameter => parameter.ParameterType.IsSubclassOf(typeof(MultiNodeConfig))).ParameterType;
        return ((MultiNodeConfig)Activator.CreateInstance(config)!).Roles;
    }

    /// <returns>Why the spec has failed, or null.</returns>
    private async Task<string?> ConductAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            while (_running.Count > 0)
            {
                if (_running.All(_waiting.ContainsKey) && !TryLetPass())
                    return "The nodes wait for different barriers.";

                // The last lines of a killed node may arrive after its death.
                var (node, line) = await _said.Reader.ReadAsync(limit.Token);
                if (!_running.Contains(node))
                    continue;

                if (line is not null)
                    await AnswerAsync(node, line);
                else if (await EndAsync(node) is { } failure)
                    return failure;
            }

            return null;
        }
        catch (OperationCanceledException)
        {
            return $"The nodes have not ended within {Limit.TotalMinutes} minutes.";
        }
    }

    private async Task AnswerAsync(int node, string line)
    {
        var (request, text) = Split(line);
        switch (request)
        {
            case "start" or "enter":
                _nodes[node].Log(request == "start" ? $"== runs at {text}" : $"== waits for '{text}'");
                _waiting.Add(node, (request, text));
                break;
            case "did":
                // The request was given to this node as "ASKER ask-NUMBER".
                var asked = text.Split(' ');
                _nodes[int.Parse(asked[0])].Send(asked[1], "");
                break;
            default:
                var (target, command) = text.Split(' ', 2) is [var index, var rest]
                    ? (int.Parse(index), rest)
                    : throw new InvalidDataException(line);
                _nodes[target].Log($"== {_roles[node].Name} commands: {command}");
                if (command != "exit")
                {
                    _nodes[target].Send($"{node} {request}", command);
                    break;
                }

                _running.Remove(target);
                _waiting.Remove(target);
                await _nodes[target].KillAsync();
                _nodes[node].Send(request, "");
                break;
        }
    }

    /// <summary>Releases the waiting nodes if all have reached the same barrier.</summary>
    private bool TryLetPass()
    {
        if (_waiting.Values.Select(at => at.Request == "enter" ? at.Text : at.Request).Distinct().ToArray() is not [var place])
            return false;

        var answer = place == "start" ? string.Join(' ', _waiting.OrderBy(at => at.Key).Select(at => at.Value.Text)) : "";
        foreach (var (node, at) in _waiting)
        {
            _nodes[node].Log($"== passes '{place}'");
            _nodes[node].Send(at.Request, answer);
        }

        _waiting.Clear();
        return true;
    }

    /// <returns>Why the node has failed, or null.</returns>
    private async Task<string?> EndAsync(int node)
    {
        _running.Remove(node);
        var exitCode = await _nodes[node].ExitCodeAsync();
        if (exitCode == 0)
            return null;

        using var log = new StreamReader(new FileStream(LogOf(node), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        var lastLines = (await log.ReadToEndAsync()).TrimEnd().Split('\n').TakeLast(LinesShown);
        return $"Node {_roles[node].Name} has ended with exit code {exitCode}:\n{string.Join('\n', lastLines)}";
    }

    private string Places() =>
        string.Join(", ", _running.Select(node =>
            $"{_roles[node].Name} {(_waiting.TryGetValue(node, out var at) ? $"waits for '{at.Text}'" : "still runs")}"));

    private string LogOf(int node) => Path.Combine(_logs, $"{_roles[node].Name}.log");
}
