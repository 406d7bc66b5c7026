namespace HyperToken.Benchmarks.Claims;

/// <summary>Three keepers and an author of one system, each in a process of its own.</summary>
/// <param name="hasFiles">Whether the keepers write to the temporary folder.</param>
internal sealed class ClaimFleet(bool hasFiles) : IDisposable
{
    public const int Keepers = 3;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hypertoken-claims");
    private readonly List<IDisposable> _processes = [];
    private readonly List<string> _addresses = [];
    private ChildProcess? _author;

    public async Task StartAsync()
    {
        while (_addresses.Count < Keepers)
        {
            string[] store = hasFiles ? ["--key", NextPath(".key"), "--claims", NextPath(".db")] : ["--claims-in-memory"];
            string[] join = _addresses is [var first, ..] ? ["--join", first] : [];
            var keeper = Own(new PeerProcess(PeerProcess.OwnProgram(), [.. store, .. join]));
            _addresses.Add(await keeper.ReadAddressAsync());
            if (join is not [])
                await keeper.WaitForAsync("joined");
        }

        _author = Own(new ChildProcess(ClaimAuthor.Verb, "0"));
        await JoinAsync(_author);
    }

    public async Task StartRivalAsync()
    {
        while (_addresses.Count < Keepers)
            _addresses.Add((await JoinAsync(StartRival(hasFiles ? ["keeper", NextPath(".level")] : ["keeper"])))!);

        _author = StartRival(["author"]);
        await JoinAsync(_author);
    }

    /// <inheritdoc cref="Load.MeasureAsync"/>
    public Task<double> MeasureAsync(string verb, int seconds) => Load.MeasureAsync(_author!, verb, seconds, Keepers);

    /// <inheritdoc cref="Load.RunAsync"/>
    public Task<Load> RunAsync(string verb, int seconds, int callers, int bytes) =>
        Load.RunAsync(_author!, verb, seconds, callers, Keepers, bytes);

    public void Dispose()
    {
        // The author goes first, or it would warn about its keepers.
        foreach (var process in Enumerable.Reverse(_processes))
            process.Dispose();

        _folder.Delete(recursive: true);
    }

    private ChildProcess StartRival(string[] args) => Own(Libp2pRival.Start("kad-dht.mjs", args));

    private Task<string?> JoinAsync(ChildProcess peer) => peer.AskAsync<string?>($"join {string.Join(' ', _addresses)}");

    private string NextPath(string extension) => Path.Combine(_folder.FullName, $"{_addresses.Count}{extension}");

    private TProcess Own<TProcess>(TProcess process)
        where TProcess : IDisposable
    {
        _processes.Add(process);
        return process;
    }
}
