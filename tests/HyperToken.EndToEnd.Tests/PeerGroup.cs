extern alias specs;

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using specs::HyperToken.MultiNode.PeerGroups;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A process of <see cref="PeerGroupProgram"/>.</summary>
internal sealed class PeerGroup : IDisposable
{
    private readonly Process _process;
    private readonly Channel<string> _answers = Channel.CreateUnbounded<string>();
    private readonly ConcurrentQueue<string> _log = new();

    /// <param name="machine">The prefix of the command; see <see cref="Machines.On"/>.</param>
    /// <param name="host">The IP address to listen on, or null for leaves.</param>
    /// <param name="count">The number of peers.</param>
    /// <param name="bootstrap">The address to join through, or null.</param>
    /// <param name="settings">HOCON.</param>
    public PeerGroup(string[] machine, string? host, int count, string? bootstrap, string settings)
    {
        // The files of the command list the libraries that the program needs.
        var folder = AppContext.BaseDirectory;
        string[] command =
        [
            .. machine, "dotnet", "exec",
            "--depsfile", Path.Combine(folder, "hypertoken.deps.json"),
            "--runtimeconfig", Path.Combine(folder, "hypertoken.runtimeconfig.json"),
            typeof(PeerGroupProgram).Assembly.Location,
            PeerGroupProgram.Flag, host ?? PeerGroupProgram.None, $"{count}", bootstrap ?? PeerGroupProgram.None, settings,
        ];
        _process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_gcServer"] = "0" },
        })!;
        _process.OutputDataReceived += (_, line) => Hear(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public IReadOnlyCollection<string> Log => _log;

    /// <summary>Returns the words of the answer.</summary>
    public async Task<string[]> AskAsync(params string[] words)
    {
        await _process.StandardInput.WriteLineAsync(string.Join(' ', words));
        var isAnswered = await _answers.Reader.WaitToReadAsync().AsTask().WaitAsync(Poll.Timeout);
        Assert.True(isAnswered, $"The process has ended: {string.Join('\n', Log)}");
        return (await _answers.Reader.ReadAsync()).Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private void Hear(string? line)
    {
        if (line is null)
            _answers.Writer.TryComplete();
        else if (line.StartsWith(PeerGroupProgram.AnswerPrefix, StringComparison.Ordinal))
            _answers.Writer.TryWrite(line[PeerGroupProgram.AnswerPrefix.Length..]);
        else
            _log.Enqueue(line);
    }
}

/// <summary>The processes of one network.</summary>
internal sealed class PeerGroups : IDisposable
{
    private readonly List<PeerGroup> _groups = [];

    /// <summary>The address of the first peer, through which all others join.</summary>
    public string? Bootstrap { get; private set; }

    /// <summary>Asks each group in turn, and returns all words.</summary>
    public static async Task<string[]> AskAsync(IEnumerable<PeerGroup> groups, params string[] words)
    {
        List<string> answers = [];
        foreach (var group in groups)
            answers.AddRange(await group.AskAsync(words));

        return [.. answers];
    }

    public static async Task UntilRolesAsync(IEnumerable<PeerGroup> groups, Func<string[], bool> areRight)
    {
        string[] roles = [];
        await Poll.UntilAsync(async () => areRight(roles = await AskAsync(groups, "roles")), () => $"roles: {string.Join(' ', roles)}");
    }

    public async Task<PeerGroup> StartAsync(string[] machine, string? host, int count, string settings = "")
    {
        var group = new PeerGroup(machine, host, count, Bootstrap, settings);
        _groups.Add(group);
        var address = await group.AskAsync("address");
        Bootstrap ??= address[0];
        return group;
    }

    /// <summary>Sends from every peer to some others, one target at a time, and returns the outcomes.</summary>
    public async Task<string[]> SendToAsync(IEnumerable<string> targets)
    {
        List<string> outcomes = [];
        foreach (var target in targets)
            outcomes.AddRange(await AskAsync(_groups, "send", target));

        return [.. outcomes];
    }

    public Task<string[]> IdsAsync() => AskAsync(_groups, "ids");

    public void Dispose() => _groups.ForEach(group => group.Dispose());
}
