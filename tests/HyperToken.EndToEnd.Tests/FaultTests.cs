namespace HyperToken.EndToEnd.Tests;

/// <summary>Six peers, each on a machine of its own, and what happens to the network between them.</summary>
public sealed class FaultTests : IDisposable
{
    private const int Peers = 6;
    private readonly Machines _machines = new(Peers);
    private readonly NodeProcess[] _peers = new NodeProcess[Peers];
    private int _round;

    [MachinesFact]
    public async Task Both_parts_of_a_network_should_go_on_and_later_hear_what_the_other_said()
    {
        await StartAsync();
        _machines.Split(first: 4);
        var lines = await SayAsync();
        await HeardAsync(lines, static (speaker, hearer) => speaker < 4 == hearer < 4);
        Assert.DoesNotContain(
            AllPairs(), pair => pair.Speaker < 4 != pair.Hearer < 4 && _peers[pair.Hearer].TimesReceived(lines[pair.Speaker]) > 0);

        _machines.Connect();

        await HeardAsync(lines);
    }

    [MachinesFact]
    public async Task Messages_should_bypass_a_one_way_partition_through_other_peers()
    {
        await StartAsync();
        foreach (var other in (int[])[2, 3])
            _machines.Mute(from: 1, other);

        await HeardAsync(await SayAsync());
        foreach (var other in (int[])[2, 3])
            _machines.Unmute(from: 1, other);

        await HeardAsync(await SayAsync());
    }

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public async Task A_fifth_of_all_packets_may_get_lost()
    {
        await StartAsync();
        foreach (var percent in (int[])[5, 20])
        {
            _machines.Lose(percent);
            for (var i = 0; i < 5; i++)
                await HeardAsync(await SayAsync());
        }
    }

    [MachinesFact(NeedsClock = true)]
    [Trait("Run", "Nightly")]
    public async Task A_clock_may_jump_by_an_hour()
    {
        using var clock = new PresetClock();
        for (var peer = 0; peer < Peers; peer++)
            await StartAsync(peer, before: peer == 1 ? clock.CommandPrefix : []);

        foreach (var hours in (int[])[1, -1])
        {
            clock.Advance(hours);
            for (var i = 0; i < 3; i++)
                await HeardAsync(await SayAsync());
        }
    }

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public async Task A_slow_peer_should_get_everything_and_keep_nobody_waiting()
    {
        await StartAsync();

        // At this rate the lines take most of a minute, so the others are first even on a busy machine.
        _machines.SlowDown(machine: 5, kilobits: 8);
        var lines = Enumerable.Range(0, 30).Select(static i => $"{i} {new string('x', 2_000)}").ToArray();
        foreach (var line in lines)
            await _peers[0].BroadcastAsync(line);

        await HaveAllAsync(_peers[1..5]);
        Assert.Contains(lines, line => _peers[5].TimesReceived(line) == 0);
        _machines.SlowDown(machine: 5, kilobits: 64);
        await HaveAllAsync(_peers[5..]);
        Assert.All(_peers, peer => Assert.Empty(peer.Duplicates()));

        Task HaveAllAsync(NodeProcess[] hearers) => Poll.UntilAsync(
            () => hearers.All(peer => lines.All(line => peer.TimesReceived(line) > 0)),
            () =>
                $"they have heard {string.Join(", ", hearers.Select(peer => lines.Count(line => peer.TimesReceived(line) > 0)))} of "
                + $"{lines.Length}");
    }

    [MachinesFact]
    [Trait("Run", "Nightly")]
    public async Task A_full_disk_should_cost_a_peer_only_its_saved_contacts()
    {
        var disk = Directory.CreateTempSubdirectory("hypertoken-").FullName;
        Machines.Run("mount", $"-t tmpfs -o size=64k tmpfs {disk}");
        try
        {
            var (filler, contacts) = (Path.Combine(disk, "filler"), Path.Combine(disk, "contacts"));
            await StartAsync(0, options: ["--contacts", contacts]);
            await StartAsync(1);
            await Poll.UntilAsync(
                () => File.Exists(contacts) && File.ReadAllText(contacts).Contains(Machines.AddressOf(1), StringComparison.Ordinal),
                () => "no contacts are saved");
            var before = File.ReadAllText(contacts);

            // The replaced file may give back its space late, and then the next one would fit.
            var drive = new DriveInfo(disk);
            await Poll.UntilAsync(
                () => drive.TotalSize - drive.TotalFreeSpace == Environment.SystemPageSize, () => "the disk holds more than the contacts");
            FillUp(filler);

            for (var peer = 2; peer < Peers; peer++)
                await StartAsync(peer);
            await Poll.UntilAsync(
                () => _peers[0].Error.Contains("No space left", StringComparison.Ordinal), () => $"the log says '{_peers[0].Error}'");
            Assert.Equal(before, File.ReadAllText(contacts));
            await HeardAsync(await SayAsync());

            File.Delete(filler);
            await Poll.UntilAsync(() => File.ReadAllText(contacts) != before, () => "the new contacts are not saved");
        }
        finally
        {
            Machines.Run("umount", $"-l {disk}");
            Directory.Delete(disk);
        }
    }

    [MachinesFact]
    public async Task A_third_may_be_killed_while_everybody_speaks()
    {
        await StartAsync();
        var lines = await SayAsync();
        _peers[1].Kill();
        _peers[4].Kill();

        // The two killed peers may or may not have sent their last line.
        await HeardAsync(lines, static (speaker, hearer) => speaker is not (1 or 4) && hearer is not (1 or 4));
    }

    public void Dispose()
    {
        foreach (var peer in _peers)
            peer?.Dispose();

        _machines.Dispose();
    }

    private static IEnumerable<(int Speaker, int Hearer)> AllPairs() =>
        from speaker in Enumerable.Range(0, Peers)
        from hearer in Enumerable.Range(0, Peers)
        where speaker != hearer
        select (speaker, hearer);

    private async Task StartAsync()
    {
        await StartAsync(0);
        await Task.WhenAll(Enumerable.Range(1, Peers - 1).Select(peer => StartAsync(peer)));
        await HeardAsync(await SayAsync());
    }

    /// <param name="peer">Which one.</param>
    /// <param name="before">The prefix of its command.</param>
    /// <param name="options">Additional options.</param>
    private async Task StartAsync(int peer, string[]? before = null, string[]? options = null)
    {
        string[] join = peer == 0 ? [] : ["--join", $"{Machines.AddressOf(0)}:4100"];
        _peers[peer] = NodeProcess.StartOn(
            [.. _machines.On(peer), .. before ?? []],
            ["peer", "--listen", $"{Machines.AddressOf(peer)}:4100", "--open", .. join, .. options ?? []]);
        await (peer == 0 ? _peers[0].ReadyAsync() : _peers[peer].JoinedAsync());
    }

    private static void FillUp(string file)
    {
        using var filler = File.Create(file);
        try
        {
            while (true)
            {
                filler.Write(new byte[4096]);
                filler.Flush();
            }
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    private async Task<string[]> SayAsync()
    {
        _round++;
        string[] lines = [.. Enumerable.Range(0, Peers).Select(peer => $"round {_round}, peer {peer}")];
        await Task.WhenAll(_peers.Zip(lines, static (peer, line) => peer.BroadcastAsync(line)));
        return lines;
    }

    /// <summary>Waits until the lines have arrived, and checks that no peer has received a line twice.</summary>
    private async Task HeardAsync(string[] lines, Func<int, int, bool>? isExpected = null)
    {
        var missing = AllPairs().Where(pair =>
            isExpected?.Invoke(pair.Speaker, pair.Hearer) != false && _peers[pair.Hearer].TimesReceived(lines[pair.Speaker]) == 0);
        await Poll.UntilAsync(
            () => !missing.Any(),
            () =>
                $"in round {_round}, these have not heard those: "
                + $"{string.Join(", ", missing.Select(pair => $"{pair.Hearer} {pair.Speaker}"))}");
        Assert.All(_peers, peer => Assert.Empty(peer.Duplicates()));
    }
}
