using System.Globalization;
using System.Text.RegularExpressions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Five peers, and a sixth that is away for longer than they remember messages.</summary>
[Trait("Run", "Nightly")]
public sealed partial class AbsenceTests : IDisposable
{
    private const int Absent = 5;
    private const string Warning = "may have missed";
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private readonly Machines _machines = new(Absent + 1);
    private readonly List<NodeProcess> _peers = [];

    [LaptopFact]
    public async Task A_laptop_should_repeat_nothing_lose_nothing_of_its_own_and_learn_of_its_absence()
    {
        var (left, returned) = await SleepAsync();

        Assert.Empty(_peers.SelectMany(peer => peer.Duplicates()));
        await AssertOnlyTheAbsentWarnsAsync(left, returned);
    }

    [LaptopFact]
    public async Task A_laptop_whose_clock_runs_during_its_sleep_as_on_Windows_should_do_the_same()
    {
        var (left, returned) = await SleepAsync(doesClockStop: false);

        Assert.Empty(_peers.SelectMany(peer => peer.Duplicates()));
        await AssertOnlyTheAbsentWarnsAsync(left, returned);
    }

    [MachinesFact]
    public Task A_leaf_that_was_offline_should_learn_for_which_time_and_lose_nothing_of_its_own() => GoOfflineAsync(["--leaf"]);

    [MachinesFact]
    public Task A_listening_peer_that_was_offline_should_do_the_same() => GoOfflineAsync(Listen(Absent));

    public void Dispose()
    {
        _peers.ForEach(peer => peer.Dispose());
        _machines.Dispose();
    }

    private static string[] Listen(int machine) => ["--listen", $"{Machines.AddressOf(machine)}:4100", "--open"];

    [GeneratedRegex(Warning + " some between (?<from>.{20}) and (?<to>.{20})")]
    private static partial Regex Times();

    private async Task<(DateTimeOffset Left, DateTimeOffset Returned)> SleepAsync(bool doesClockStop = true)
    {
        using var laptop = new Laptop();
        await StartAsync(doesClockStop ? laptop.CommandPrefix : [], Listen(Absent));

        // Four publishers fill a new table of streams, so that a fifth makes the peers evict the silent ones.
        await SayAsync("before", speakers: [0, 1, 2, Absent], hearers: _peers);
        _machines.Split(first: Absent);
        var left = DateTimeOffset.UtcNow;
        await _peers[Absent].BroadcastAsync("unsent");
        await Task.Delay(Margin);

        var returned = left;
        await laptop.SleepAsync(_peers[Absent], async () =>
        {
            await SayAsync("meanwhile", speakers: [0], hearers: _peers[..Absent]);
            await Task.Delay((2 * Window) + Margin);
            await SayAsync("later", speakers: [3], hearers: _peers[..Absent]);
            _machines.Connect();
            returned = DateTimeOffset.UtcNow;
        });

        // Only repair can bring this line, so the laptop has offered all that it has by then.
        await HeardAsync("unsent", _peers[..Absent]);
        await SayAsync("after", speakers: [Absent], hearers: _peers);
        return (left, returned);
    }

    private async Task GoOfflineAsync(string[] options)
    {
        string[] unsent = [.. Enumerable.Range(0, 30).Select(number => $"unsent {number}")];
        await StartAsync(prefix: [], options);
        await SayAsync("before", speakers: [0], hearers: _peers);

        // The peer must have been in the network for a moment when the messages are published.
        _machines.Split(first: Absent);
        var left = DateTimeOffset.UtcNow;
        await Task.Delay(2 * Margin);
        for (var round = 0; round < 10; round++)
            await SayAsync($"offline {round}", speakers: [0, 1, 2], hearers: _peers[..Absent]);
        foreach (var line in unsent)
            await _peers[Absent].BroadcastAsync(line);

        await Task.Delay((2 * Window) + Margin);
        var returned = DateTimeOffset.UtcNow;
        _machines.Connect();

        foreach (var line in unsent)
            await HeardAsync(line, _peers[..Absent]);

        Assert.Empty(_peers.SelectMany(peer => peer.Duplicates()));
        await AssertOnlyTheAbsentWarnsAsync(left, returned);
    }

    private async Task AssertOnlyTheAbsentWarnsAsync(DateTimeOffset left, DateTimeOffset returned)
    {
        await Poll.UntilAsync(() => Times().IsMatch(_peers[Absent].Error), () => $"no warning: {_peers[Absent].Error}");
        var times = Times().Match(_peers[Absent].Error).Groups;

        // The warning has whole seconds.
        Assert.InRange(DateTimeOffset.Parse(times["from"].Value, CultureInfo.InvariantCulture), left - Poll.Timeout, left + Margin);
        Assert.InRange(DateTimeOffset.Parse(times["to"].Value, CultureInfo.InvariantCulture), returned - Margin, DateTimeOffset.UtcNow);
        Assert.All(_peers[..Absent], peer => Assert.DoesNotContain(Warning, peer.Error, StringComparison.Ordinal));
    }

    private async Task StartAsync(string[] prefix, string[] options)
    {
        string[] settings =
        [
            "env",
            $"HYPERTOKEN__BROADCAST__REPAIR__WINDOW={Window.TotalSeconds} s",
            $"HYPERTOKEN__BROADCAST__REPAIR__RETENTION={2 * Window.TotalSeconds} s",
        ];
        string[] join = ["--join", $"{Machines.AddressOf(0)}:4100"];
        for (var machine = 0; machine < Absent; machine++)
        {
            string[] command = ["peer", .. Listen(machine), .. machine == 0 ? [] : join];
            _peers.Add(NodeProcess.StartOn([.. _machines.On(machine), .. settings], command));
            await (machine == 0 ? _peers[0].ReadyAsync() : _peers[machine].JoinedAsync());
        }

        _peers.Add(NodeProcess.StartOn([.. _machines.On(Absent), .. settings, .. prefix], ["peer", .. options, .. join]));
        await _peers[Absent].JoinedAsync();
    }

    private async Task SayAsync(string text, int[] speakers, List<NodeProcess> hearers)
    {
        foreach (var speaker in speakers)
            await _peers[speaker].BroadcastAsync($"{text} from {speaker}");
        foreach (var speaker in speakers)
            await HeardAsync($"{text} from {speaker}", hearers.FindAll(hearer => hearer != _peers[speaker]));
    }

    private static Task HeardAsync(string line, List<NodeProcess> hearers) => Poll.UntilAsync(
        () => hearers.TrueForAll(hearer => hearer.TimesReceived(line) > 0),
        () => $"{hearers.Count(hearer => hearer.TimesReceived(line) > 0)} of {hearers.Count} have heard '{line}'");
}
