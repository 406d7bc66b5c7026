using HyperToken.Messaging.Status;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Checks what relays tell their operator against the truth. A stalled relay tells nothing.</summary>
/// <param name="network">The relays.</param>
/// <param name="saved">The rooms whose state all their homes have saved, and that state as a page shows it.</param>
internal sealed class RelayStatements(VirtualNetwork network, IReadOnlyDictionary<string, string> saved)
{
    private readonly HashSet<RelayMachine> _ready = [];
    private readonly HashSet<RelayMachine> _drained = [];

    /// <summary>The false statements so far.</summary>
    public List<string> Untruths { get; } = [];

    private IEnumerable<RelayMachine> Responding => network.Relays.Where(relay => !relay.IsStalled);

    public void CheckAll()
    {
        foreach (var relay in Responding)
        {
            if (relay.LifeCycle.IsReady && _ready.Add(relay))
                CheckReady(relay);
            if (relay.LifeCycle.IsDrained && _drained.Add(relay))
                CheckDrained(relay);
        }

        if (MayStopAnyRelay())
            CheckSafeToStop();
    }

    public bool MayStopAnyRelay() => Responding.Any() && Advise().IsSafe;

    /// <summary>Returns the last lines of <c>hypertoken status</c>.</summary>
    public StopAdvice Advise()
    {
        var answers = Responding.ToDictionary(
            relay => relay.Id, relay => new NodeStatus($"{relay}", Version: "", Role: "") { LifeCycle = relay.LifeCycle.Report });
        return StopAdvice.Of(answers, isSample: false);
    }

    /// <summary>Lets a relay count the rooms. Unless it says that there may be more, it must find every saved one.</summary>
    public void Count(RelayMachine relay) => relay.Component.Homes.Census.Take(
        rooms => Expect(
            rooms.IsPartial || !saved.Keys.Except(rooms.Largest.Select(room => room.Code)).Any(),
            $"{relay} lists {rooms.Count} rooms as all"),
        network.Now);

    /// <summary>Lets a relay erase a room that has a saved state, or one that has never existed.</summary>
    public void Erase(RelayMachine relay, string code)
    {
        var existed = network.Relays.Any(each => each.StateOf(code) != "");
        relay.Component.Homes.Eraser.Erase(code, Check, network.Now);

        void Check(Erasure erasure)
        {
            // Nobody knows of a relay that has yet to join. It erases the room when it does.
            var isLeft = network.Relays.Any(each => !each.Component.IsAlone && each.StateOf(code) != "");
            Expect(erasure is not { Obstacle: null, Warning: null } || !isLeft, $"{relay} has erased {code}, but a copy is left");
            Expect(erasure.WasFound is null || erasure.WasFound == existed, $"{relay} has found {code}: {erasure.WasFound}");
        }
    }

    public void Expect(bool isTrue, string untruth)
    {
        if (!isTrue)
            Untruths.Add(FormattableString.Invariant($"{untruth} at {network.Now.Micros / 1e6:0.0} s"));
    }

    /// <summary>A page's default does not count as the room.</summary>
    private bool Has(RelayMachine relay, string code) => relay.StateOf(code) == saved[code];

    private void CheckReady(RelayMachine relay)
    {
        if (relay.LifeCycle.Report is { Doubts: not [] } or { Stage: not LifeStage.Ready })
            return;

        RelayMachine[] staying = [.. network.Relays.Where(each => !each.Component.Drain.IsDraining)];
        var lacking = saved.Keys.Count(code => HomesOf(code).Contains(relay) && !Has(relay, code));
        Expect(lacking == 0, $"{relay} is ready without {lacking} of its rooms");

        RelayMachine[] HomesOf(string code) =>
            Placement.Choose(code, staying, RoomPlacement.HomeCount, each => ($"{each.Id}", each.Folder is not null, default(RegionId)));
    }

    private void CheckDrained(RelayMachine relay)
    {
        var last = saved.Keys.Count(code => Has(relay, code) && !network.Relays.Any(other => other != relay && Has(other, code)));
        Expect(last == 0, $"{relay} is drained with the last copies of {last} rooms");
    }

    private void CheckSafeToStop()
    {
        var atRisk = saved.Keys.Count(code => Responding.Count(relay => Has(relay, code)) < 2);
        Expect(atRisk == 0, $"any one relay may be stopped, although {atRisk} rooms are at fewer than two relays that respond");
    }
}
