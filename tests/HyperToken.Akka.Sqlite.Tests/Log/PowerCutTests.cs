using System.Globalization;
using System.Text;
using HyperToken.Storage;
using HyperToken.Topics;
using Xunit.Abstractions;

namespace HyperToken.Sqlite.Tests;

/// <summary>A peer publishes until the power fails. It restarts with the files that the disk has kept.</summary>
public sealed class PowerCutTests(ITestOutputHelper output) : LogPeerTest
{
    private const string Log = "log";
    private const int KeepBytes = 1 << 20;

    /// <summary>More than the extra space that a full file frees, so each commit of such a message deletes others.</summary>
    private const int LargeBytes = 40_000;

    private readonly Random _random = new(1);
    private readonly Dictionary<string, int> _moments = [];
    private Dictionary<string, byte[]> _files = [];
    private List<int> _accepted = [];
    private int _acceptedInAll;
    private int _lastNumber;
    private bool _isFull;

    [LinuxFact]
    [Trait("Category", "Slow")]
    public async Task No_accepted_message_should_be_missing_after_a_hundred_power_cuts()
    {
        for (var cut = 0; cut < 100; cut++)
            Assert.Empty(await LiveUntilCutAsync(cut, sync: true));

        output.WriteLine($"{_acceptedInAll} messages accepted. Cuts: {string.Join(", ", _moments)}");
        Assert.All(["checkpoint", "retention", "commit"], moment => Assert.InRange(_moments.GetValueOrDefault(moment), 5, 100));
    }

    [LinuxFact]
    public async Task Without_sync_a_power_cut_should_lose_accepted_messages_but_leave_the_file_sound()
    {
        var lost = 0;
        for (var cut = 0; cut < 25; cut++)
            lost += (await LiveUntilCutAsync(cut, sync: false)).Length;

        output.WriteLine($"{lost} of {_acceptedInAll} accepted messages lost.");
        Assert.NotEqual(0, lost);
    }

    [Fact]
    public void A_log_file_should_ask_macOS_to_flush_the_cache_of_the_disk()
    {
        using var log = Open();
        Assert.Equal((1, 1), (log.Connection.QueryInt64("PRAGMA fullfsync"), log.Connection.QueryInt64("PRAGMA checkpoint_fullfsync")));
    }

    private static int NumberIn(string text) => int.Parse(text.Split("<<")[1].Split(">>")[0], CultureInfo.InvariantCulture);

    /// <summary>Returns the accepted messages that are missing, and not because of <c>keep-bytes</c>.</summary>
    private async Task<int[]> LiveUntilCutAsync(int cut, bool sync)
    {
        // Some runs begin without a file, so that power cuts also hit its creation and its growth.
        if (cut % 50 is 0 or 1 or 2)
            (_files, _accepted, _isFull) = ([], [], false);

        // Only checkpoints change the main file. A countdown that is left over at the end cuts the power after an orderly stop.
        var (isInCheckpoint, isLarge) = (cut % 4 == 3, _random.Next(2) == 0);
        var countdown = _random.Next(isInCheckpoint ? 60 : _files.Count == 0 ? 40 : 500);
        var folder = PathOf($"life-{cut}");
        using var disk = new VolatileDisk(folder, _files, name => (name == Log || !isInCheckpoint) && countdown-- == 0);
        var hasStarted = await TryRunPeerAsync(Path.Combine(folder, Log), sync, disk, isLarge);
        var moment = !hasStarted ? "start" : !disk.IsCut ? "stopped" : disk.HasUnsyncedWrites(Log) ? "checkpoint"
            : _isFull && isLarge ? "retention" : "commit";
        _moments[moment] = _moments.GetValueOrDefault(moment) + 1;
        _files = disk.FilesAfterPowerLoss((VolatileDisk.Fate)(cut % 3), _random);
        return await FindMissingAsync();
    }

    private async Task<bool> TryRunPeerAsync(string path, bool sync, VolatileDisk disk, bool isLarge)
    {
        var settings = Actors.HyperToken().Settings;
        settings = settings with { Log = settings.Log with { Path = path, Sync = sync, KeepBytes = KeepBytes } };
        HyperTokenPeer peer;
        try
        {
            peer = await Actors.HyperToken().StartPeerAsync(new PeerOptions { Settings = settings });
        }
        catch (LogFileException) when (disk.IsCut)
        {
            return false;
        }

        await peer.JoinAsync();
        var topics = await HyperTokenTopics.StartAsync(peer);
        var sizes = new Random(_random.Next());
        for (var round = 0; round < 30 && !disk.IsCut; round++)
        {
            // The calls of a round share commits. They all use the same API, so that they stay in order.
            Func<string, Task> publish = round % 2 == 0
                ? text => topics.PublishAsync("orders", text)
                : text => peer.BroadcastAsync("line", Encoding.UTF8.GetBytes(text));
            var calls = Enumerable.Range(0, isLarge ? 1 : sizes.Next(1, 12)).Select(_ => ++_lastNumber)
                .Select(number => (number, publish($"<<{number}>>".PadRight(isLarge ? LargeBytes : sizes.Next(3000)))));
            foreach (var (number, call) in calls.ToArray())
                await RecordAsync(number, call, disk);
        }

        await StopAsync(peer);
        return true;
    }

    private async Task RecordAsync(int number, Task call, VolatileDisk disk)
    {
        try
        {
            await call.WaitAsync(Poll.Timeout);
            _accepted.Add(number);
            _acceptedInAll++;
        }
        catch (LogFileException) when (disk.IsCut)
        {
            // The message was not accepted, so the file may have it or not.
        }
    }

    /// <summary>Looks at a copy, which leaves the recovery of the files to the next peer.</summary>
    private async Task<int[]> FindMissingAsync()
    {
        VolatileDisk.Save(_files, PathOf("copy"));
        using (var log = Open($"copy/{Log}"))
        {
            AssertIsSound(log);
            _isFull = log.Bytes > KeepBytes - (3 * LargeBytes);
        }

        var kept = (await KeptInAsync($"copy/{Log}")).Where(text => text.Contains("<<")).Select(NumberIn).ToHashSet();
        Directory.Delete(PathOf("copy"), recursive: true);
        Assert.Empty(Warnings);

        var oldest = _isFull ? kept.Min() : 0;
        int[] missing = [.. _accepted.Where(number => number > oldest && !kept.Contains(number))];
        Assert.All(missing, number => Assert.True(number > kept.DefaultIfEmpty().Max(), $"Message {number} is missing before later ones."));
        _accepted.RemoveAll(number => !kept.Contains(number));
        return missing;
    }
}
