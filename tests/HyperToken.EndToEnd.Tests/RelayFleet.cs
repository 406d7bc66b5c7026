namespace HyperToken.EndToEnd.Tests;

/// <summary>Starts and stops relays as an orchestrator does.</summary>
internal sealed class RelayFleet : IDisposable
{
    private const int RoomsPerWait = 1000;

    private readonly string _folder = Directory.CreateTempSubdirectory("rooms-").FullName;
    private readonly List<NodeProcess> _started = [];

    /// <summary>The HOCON of the relays that start from now on.</summary>
    public string Settings { get; set; } = "";

    /// <summary>The prefix of the command for the relays that start from now on.</summary>
    public string[] CommandPrefix { get; set; } = [];

    /// <summary>Starts a relay, and waits until it passes <c>/ready</c>.</summary>
    /// <param name="join">Its bootstrap peer, if it has one.</param>
    /// <param name="inPlaceOf">A relay that has ended, whose port it gets.</param>
    /// <param name="program">The folder of a program, such as <see cref="ReleasedPrograms.Latest"/>; by default today's.</param>
    /// <param name="folder">Its room folder; by default an empty one.</param>
    public async Task<FleetRelay> StartAsync(
        FleetRelay? join = null, FleetRelay? inPlaceOf = null, string? program = null, string? folder = null)
    {
        var relay = await LaunchAsync(join, inPlaceOf, program, folder);

        // On a busy machine, thousands of rooms take longer to copy than one wait may last.
        while (!await Readiness.PassesAsync(relay.Port))
        {
            var goal = relay.SavedRooms + RoomsPerWait;
            await Poll.UntilAsync(
                async () => await Readiness.PassesAsync(relay.Port) || relay.SavedRooms >= goal,
                () => $"the relay is not ready: {relay.Process.Error}");
        }

        return relay;
    }

    /// <summary>Starts a relay as <see cref="StartAsync"/> does, but waits only until it listens.</summary>
    public async Task<FleetRelay> LaunchAsync(FleetRelay? join, FleetRelay? inPlaceOf, string? program = null, string? folder = null)
    {
        var port = inPlaceOf?.Port ?? Ports.Free();
        folder ??= PathOf($"{_started.Count}");

        // The first relay has run alone before. Otherwise the fleet would doubt all rooms for its first minute.
        if (_started is [] && join is null && !Directory.Exists(folder))
            await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(folder).FullName, "relay-count.txt"), "1\n");

        var config = PathOf($"{_started.Count}.conf");
        await File.WriteAllTextAsync(config, $"hypertoken {{\nnetwork-secret = the-secret-of-this-fleet\n{Settings}\n}}");
        string[] seed = join is null ? [] : ["--join", $"127.0.0.1:{join.Port}"];
        string[] options = ["--listen", $"127.0.0.1:{port}", "--admin", "127.0.0.1:0", "--room-folder", folder, "--config", config];
        string[] arguments = ["relay", .. options, .. seed, .. ClosedNetwork.RelayOptions(_folder)];
        var process = NodeProcess.StartFrom(program ?? AppContext.BaseDirectory, CommandPrefix, arguments);
        _started.Add(process);
        var admin = (await process.ReadyAsync()).GetProperty("admin").GetString()!;
        return new FleetRelay(process, port, admin, folder);
    }

    public string PathOf(string name) => Path.Combine(_folder, name);

    public void Dispose()
    {
        _started.ForEach(process => process.Dispose());
        Directory.Delete(_folder, recursive: true);
    }
}

/// <summary>One relay of a <see cref="RelayFleet"/>.</summary>
internal sealed record FleetRelay(NodeProcess Process, int Port, string Admin, string Folder)
{
    public string Clients => $"ws://127.0.0.1:{Port}";

    public int SavedRooms => Directory.GetFiles(Folder, "*.room").Length;

    /// <summary>Sends SIGTERM, and waits for the end.</summary>
    public async Task StopAsync()
    {
        Process.Terminate();
        Assert.True(await Process.ExitCodeAsync() == 0, Process.Error);
    }

    public Task UntilLogsAsync(string text) => Poll.UntilAsync(() => Process.Error.Contains(text), () => $"no '{text}' in {Process.Error}");

    /// <summary>Sends SIGTERM, waits for the end, and deletes the folder.</summary>
    public Task RetireAsync()
    {
        Process.Terminate();
        return UntilRetiredAsync();
    }

    /// <summary>Waits for the end of a relay that has got SIGTERM, and deletes its folder.</summary>
    public async Task UntilRetiredAsync()
    {
        Assert.True(await Process.ExitCodeAsync() == 0, Process.Error);
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Sends SIGKILL, and deletes the folder.</summary>
    public void Destroy()
    {
        Process.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
