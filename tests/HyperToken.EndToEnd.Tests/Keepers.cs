namespace HyperToken.EndToEnd.Tests;

/// <summary>Processes of <c>hypertoken peer</c> that keep their keys, ports and files when they are started again.</summary>
internal sealed class Keepers(int count) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly int _firstPort = Ports.FreeInARow(count);
    private readonly NodeProcess?[] _processes = new NodeProcess?[count];

    public NodeProcess this[int keeper] => _processes[keeper]!;

    public string AddressOf(int keeper) => $"127.0.0.1:{PortOf(keeper)}";

    public string PathOf(string name) => Path.Combine(_folder, name);

    public string[] FileOf(int keeper) => ["--claims", PathOf($"{keeper}.db")];

    /// <summary>Starts a keeper, lets it join those that run, and waits until it is ready.</summary>
    public async Task StartAsync(int keeper, string program, params string[] options)
    {
        _processes[keeper]?.Dispose();
        var others = Enumerable.Range(0, count).Where(other => _processes[other] is { HasExited: false });
        string[] join = [.. others.SelectMany(other => new[] { "--join", AddressOf(other) })];
        string[] own = ["--listen", AddressOf(keeper), "--key", PathOf($"{keeper}.key"), "--admin", "127.0.0.1:0"];
        var process = _processes[keeper] = NodeProcess.StartFrom(program, ["peer", .. own, .. join, .. options]);
        await process.ReadyAsync();
        if (join is not [])
            await process.JoinedAsync();

        await Poll.UntilAsync(() => Readiness.PassesAsync(PortOf(keeper)), () => $"keeper {keeper} is not ready: {process.Error}");
    }

    /// <summary>Whether one keeper has another in its routing table.</summary>
    public async Task<bool> KnowsAsync(int keeper, int other)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var admin = new Uri((await this[keeper].ReadyAsync()).GetProperty("admin").GetString()!);
        var id = (await this[other].ReadyAsync()).GetProperty("id").GetString()!;
        return (await http.GetStringAsync(new Uri(admin, "admin/table"))).Contains(id, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        foreach (var process in _processes)
            process?.Dispose();

        Directory.Delete(_folder, recursive: true);
    }

    private int PortOf(int keeper) => _firstPort + keeper;
}
