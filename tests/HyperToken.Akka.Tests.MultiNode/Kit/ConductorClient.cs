using System.Collections.Concurrent;
using System.Reflection;

namespace HyperToken.MultiNode.Kit;

/// <summary>
/// Connects the process of one node with the process that runs the spec, through standard input and output. Every message is a line.
/// </summary>
internal sealed class ConductorClient
{
    private readonly TextWriter _out;
    private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _answers = new();
    private int _asked;

    private ConductorClient(int index, TextWriter output) => (Index, _out) = (index, output);

    /// <summary>The node that this process runs.</summary>
    public static ConductorClient Current { get; private set; } = null!;

    /// <summary>Which of the spec's nodes this is.</summary>
    public int Index { get; }

    /// <summary>Executes a command from another node.</summary>
    public Func<string, Task> CommandHandler { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs a node to its end.</summary>
    /// <returns>The exit code: 0 if everything was as it should.</returns>
    public static async Task<int> RunNodeAsync(Type spec, int index)
    {
        Current = new ConductorClient(index, Console.Out);
        Console.SetOut(Console.Error);

        // Reading the console blocks, even with ReadLineAsync. In the thread pool it would take one of the few threads that run the actors.
        new Thread(Current.Listen) { IsBackground = true }.Start();
        try
        {
            var node = (MultiNodeSpec)Activator.CreateInstance(spec)!;
            foreach (var fact in spec.GetMethods().Where(method => method.GetCustomAttribute<MultiNodeFactAttribute>() is not null))
                await (Task)fact.Invoke(node, null)!;

            // The actor system ends with the process. It could leave its cluster only by time-outs if a member was killed.
            await node.EnterBarrierAsync("the end");
            return 0;
        }
        catch (Exception failure)
        {
            await Console.Error.WriteLineAsync(failure.ToString());
            return 1;
        }
    }

    /// <summary>Announces the address of this node.</summary>
    /// <returns>The addresses of all nodes.</returns>
    public async Task<string[]> StartAsync(string address) => (await RequestAsync("start", address).ConfigureAwait(false)).Split(' ');

    public Task EnterAsync(string barrier) => RequestAsync("enter", barrier);

    /// <summary>Sends a command to another node, and waits until that node has executed it.</summary>
    public Task AskAsync(int node, string command) => RequestAsync($"ask-{Interlocked.Increment(ref _asked)}", $"{node} {command}");

    private Task<string> RequestAsync(string request, string text)
    {
        var answer = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        _answers[request] = answer;
        Say(request, text);
        return answer.Task;
    }

    private void Say(string request, string text)
    {
        lock (_out)
            _out.WriteLine($"{request}\t{text}");
    }

    /// <summary>Ends this process when the process that runs the spec has exited.</summary>
    private void Listen()
    {
        while (Console.ReadLine() is { } line)
        {
            var (request, text) = MultiNodeRun.Split(line);
            if (_answers.TryRemove(request, out var answer))
                answer.SetResult(text);
            else
                _ = ObeyAsync(request, text);
        }

        Environment.Exit(1);
    }

    private async Task ObeyAsync(string request, string command)
    {
        try
        {
            await CommandHandler(command).ConfigureAwait(false);
            Say("did", request);
        }
        catch (Exception failure)
        {
            await Console.Error.WriteLineAsync($"'{command}' has failed: {failure}");
            Environment.Exit(1);
        }
    }
}
