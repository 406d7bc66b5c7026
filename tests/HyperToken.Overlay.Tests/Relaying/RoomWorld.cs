using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Relays with folders, and a calendar that can jump while they are stopped.</summary>
internal sealed class RoomWorld
{
    public static readonly TimeSpan Short = TimeSpan.FromSeconds(90), Long = TimeSpan.FromHours(20);

    /// <summary>The settings of a relay without a configuration, including those that its host takes from the peer.</summary>
    public static readonly RelaySettings LiveSettings = new()
    {
        MaxPayloadBytes = new BroadcastSettings().MaxPayloadBytes,
        MaxUnpackedBytes = new RelaySettings().MaxClientMessageBytes,
    };

    /// <summary>Long enough to notice a crash, and to hand rooms over.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(12);

    private TimeSpan _calendarOffset = TimeSpan.FromDays(20_000);
    private ulong _started;

    public RoomWorld(ulong seed = 1)
    {
        Network = VirtualNetwork.ForRelays(seed, LiveSettings);
        Network.TimerResolution = TimeSpan.FromMilliseconds(100);
    }

    public VirtualNetwork Network { get; }

    public RelayMachine[] Relays => [.. Network.Relays];

    /// <summary>Draws the error of a relay's or a page's clock.</summary>
    public Func<TimeSpan> ClockError { get; set; } = () => TimeSpan.Zero;

    /// <summary>The keys in all files of the running relays, including deleted keys and the files that are set aside.</summary>
    public IEnumerable<string> StoredKeys => Relays.SelectMany(relay => relay.Folder!.Files.Values.Concat(relay.Folder.SetAside))
        .SelectMany(file => file.Entries, (_, entry) => entry.Key);

    public RelayMachine Start(VirtualFolder folder)
    {
        _started++;
        var relay = Network.Start(_started, _started, folder, DateTimeOffset.UnixEpoch + _calendarOffset + ClockError());
        relay.Start();
        return relay;
    }

    public void StartEmpty(int count) => StartAll(Enumerable.Range(0, count).Select(_ => new VirtualFolder()));

    public void StartAll(params IEnumerable<VirtualFolder> folders)
    {
        foreach (var folder in folders)
            Start(folder);

        Settle();
    }

    /// <summary>Crashes a relay, and returns its folder.</summary>
    public VirtualFolder TakeAway(RelayMachine relay)
    {
        Network.Kill(relay);
        Settle();
        return relay.Folder!;
    }

    /// <summary>Crashes all relays, lets the calendar move on, and returns the folders.</summary>
    public VirtualFolder[] StandStill(TimeSpan length)
    {
        var relays = Relays;
        Array.ForEach(relays, Network.Kill);
        Settle();
        _calendarOffset += length;
        return Array.ConvertAll(relays, relay => relay.Folder!);
    }

    public VirtualPage Enter(string code, TimeSpan retention, RelayMachine? relay = null)
    {
        var options = new RoomJoinOptions(code) { StateRetention = retention };
        var page = new VirtualPage(Network, relay ?? AnyRelay(), options) { ClockError = _calendarOffset + ClockError() };
        Network.RunUntil(() => page.Client.IsInRoom);
        return page;
    }

    public void Leave(VirtualPage page)
    {
        Network.RunFor(TimeSpan.FromSeconds(0.5));
        page.Leave();
    }

    public void Write(string code, TimeSpan retention, string key)
    {
        var page = Enter(code, retention);
        page.Write(key, "1");
        Leave(page);
        Settle();
    }

    public string Read(string code)
    {
        var page = Enter(code, TimeSpan.Zero);
        Leave(page);
        return page.State;
    }

    public Erasure Erase(string code)
    {
        var outcomes = new List<Erasure>();
        AnyRelay().Component.Homes.Eraser.Erase(code, outcomes.Add, Network.Now);
        Network.RunUntil(() => outcomes.Count > 0);
        return outcomes[0];
    }

    /// <summary>Deletes more keys than a room keeps tombstones for.</summary>
    public void Churn(VirtualPage page)
    {
        for (var key = 0; key <= RoomState.MaxTombstones; key++)
            page.Write($"{page.Id} {key}", "");

        Network.RunFor(TimeSpan.FromSeconds(1));
    }

    public void Settle() => Network.RunFor(SettleTime);

    public RelayMachine AnyRelay() => Relays[Network.Random.Next(Relays.Length)];
}
