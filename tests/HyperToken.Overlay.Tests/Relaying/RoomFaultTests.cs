using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Members broadcast and write while relays die and start, some alone, and connections break, all at random.</summary>
public sealed class RoomFaultTests
{
    private const int VisitJustAfterJoining = 917;

    private static readonly int[] MovesDuringGreeting = [657, 814];

    public static TheoryData<int> Seeds => [.. SearchedSeeds.Union([.. MovesDuringGreeting, VisitJustAfterJoining])];

    internal static IEnumerable<int> SearchedSeeds
    {
        get
        {
            var first = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_FIRST_ROOM_SEED") ?? "1");
            var count = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_ROOM_SEEDS") ?? "5");
            return Enumerable.Range(first, count);
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Nothing_is_lost_or_comes_twice_and_lists_and_states_agree(int seed)
    {
        var run = new Run((ulong)seed, members: seed % 5 == 0 ? 120 : 9, hasBoard: SearchedSeeds.Contains(seed));
        for (var step = 0; step < 600; step++)
            run.Step();

        run.Network.RunUntil(() => run.Network.Relays.All(relay => relay.Side == 0));
        run.Network.RunFor(TimeSpan.FromSeconds(10));

        foreach (var page in run.Pages)
        {
            var others = run.Pages.Where(other => other != page).ToArray();
            Assert.All(
                others,
                other => Assert.Equal(Enumerable.Range(1, other.Broadcasts), page.PayloadsBySender.GetValueOrDefault(other.Id) ?? []));
            Assert.Empty(page.Events);
            Assert.Equal(run.Pages[0].State, page.State);
            Assert.Equal((run.Pages.Count, run.Host), (page.View.Size, page.View.HostPageId));
            Assert.Equal(run.Pages.IndexOf(page) % 3 == 2 ? [] : others.Select(other => other.Id).Order(), page.View.Peers.Keys.Order());
        }

        var newcomers = run.Network.Relays.Select(relay => new VirtualPage(run.Network, relay, new RoomJoinOptions(Run.Code))).ToArray();
        run.Network.RunFor(TimeSpan.FromSeconds(5));
        Assert.All(newcomers, newcomer => Assert.Equal(run.Pages[0].State, newcomer.FirstState));
        Assert.All(run.Visitors, visitor => Assert.Equal("score=41", visitor.FirstState));
        Assert.All(run.LoneVisitors, visitor => Assert.Equal("score=41", visitor.State));

        run.Board?.AssertEventsWereMutualAndLeave();
        VirtualPage[] everybody = [.. run.Pages, .. newcomers, .. run.Visitors, .. run.LoneVisitors];
        foreach (var page in everybody.Where(page => page.Relay is not null))
            page.Leave();

        run.Network.TimerResolution = TimeSpan.FromMilliseconds(500);
        run.Network.RunFor(TimeSpan.FromMinutes(2.5));
        Assert.All(run.Network.Relays, relay => Assert.Empty(relay.Component.Homes.Open.All));
        Assert.Equal(3 * Run.KeptRooms, run.Network.Relays.Sum(relay => relay.Component.Homes.Archive.Codes.Count()));
    }

    private sealed class Run
    {
        public const string Code = "ROOM";
        public const int KeptRooms = 10;

        private readonly bool _hasFolders;

        /// <summary>The members that have lost their relay, and are not in the room again yet.</summary>
        private readonly HashSet<VirtualPage> _displaced = [];
        private readonly Dictionary<VirtualPage, Instant> _brokeAt = [];
        private ulong _started;
        private Instant _calmUntil;

        public Run(ulong seed, int members, bool hasBoard)
        {
            Network = VirtualNetwork.ForRelays(seed, RoomWorld.LiveSettings);
            (Network.TimerResolution, _hasFolders) = (TimeSpan.FromMilliseconds(20), Network.Random.Next(2) == 0);
            var relays = Enumerable.Range(0, 3 + (3 * (int)(seed % 4))).Select(_ => Start()).ToArray();
            var writers = Enumerable.Range(0, KeptRooms).Select(Visit).ToList();
            Network.RunFor(TimeSpan.FromSeconds(3));
            writers.ForEach(writer => writer.Write("score", "41"));
            for (var i = 0; i < members; i++)
                Pages.Add(new VirtualPage(
                    Network, Any(relays), new RoomJoinOptions(Code) { WantsMemberList = i % 3 != 2, ProfileJson = $"{i}" }));

            Network.RunFor(TimeSpan.FromSeconds(2));
            writers.ForEach(writer => writer.Leave());
            Board = hasBoard ? new DrawingBoard(Network) : null;
            Network.LossPercent = 2 * Network.Random.Next(2);
            Pages.ForEach(page => page.Events.Clear());
            Host = Pages[0].View.HostPageId;
            if (seed % 3 == 2)
                Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(5000)), StartAlone);
        }

        public VirtualNetwork Network { get; }

        /// <summary>Null for the seeds that repeat a rare fault, because the board would change their draws.</summary>
        public DrawingBoard? Board { get; }

        public List<VirtualPage> Pages { get; } = [];

        /// <summary>Pages that look into a kept room without members.</summary>
        public List<VirtualPage> Visitors { get; } = [];

        /// <summary>Pages that fill in a default at a relay that has not joined.</summary>
        public List<VirtualPage> LoneVisitors { get; } = [];

        public string? Host { get; }

        private RelayMachine[] Joined => [.. Network.Relays.Where(relay => relay.Side == 0)];

        public void Step()
        {
            var page = Pages[Network.Random.Next(9)];
            switch (Network.Random.Next(100))
            {
                case < 60:
                    page.Broadcast();
                    break;
                case < 62:
                    Visitors.FindAll(visitor => visitor.Client.IsInRoom).ForEach(visitor => visitor.Leave());
                    Visitors.Add(Visit(Network.Random.Next(KeptRooms)));
                    break;
                case < 63 when Network.Random.Next(3) == 0:
                    Start();
                    break;
                case < 90:
                    page.Write($"key{Network.Random.Next(6)}", Network.Random.Next(5) == 0 ? "" : $"{Network.Random.Next(1000)}");
                    break;
                case < 97 when page.Relay is not null && page.Client.IsInRoom:
                    _brokeAt[page] = Network.Now;
                    page.Break(isNoticed: Network.Random.Next(2) == 0);
                    ComeBack(page);
                    break;
                case >= 97 when Network.Now > _calmUntil:
                    Replace(Any(Joined));
                    break;
            }

            Network.RunFor(TimeSpan.FromMilliseconds(Network.Random.Next(3) == 0 ? Network.Random.Next(200) : 0));
        }

        /// <summary>
        /// A member that loses two relays in a row can be away for longer than the others wait, so the faults leave it time. So can one
        /// whose entry has already waited seconds for a dead relay.
        /// </summary>
        private void Replace(RelayMachine victim)
        {
            if (Pages.Any(page => page.Relay == victim && (_displaced.Contains(page) || IsLongAway(page))))
                return;

            _displaced.Clear();
            foreach (var page in Pages.Where(page => page.Relay == victim))
            {
                _displaced.Add(page);
                page.Entered = () => _displaced.Remove(page);
            }

            _calmUntil = Network.Now + TimeSpan.FromSeconds(5);
            if (Network.Random.Next(3) == 0)
                victim.Component.Leave(Network.Now, victim);

            Network.Kill(victim);
            foreach (var page in Pages.Concat(Visitors).Concat(LoneVisitors).Where(page => page.Relay == victim))
            {
                page.Break();
                ComeBack(page);
            }

            Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(1000)), () => Start(Network.Random.Next(2) == 0 ? victim : null));
        }

        private bool IsLongAway(VirtualPage page) =>
            !page.Client.IsInRoom && _brokeAt.TryGetValue(page, out var since) && Network.Now - since > TimeSpan.FromSeconds(3);

        /// <summary>Starts a new relay, or an earlier one with its id and its folder.</summary>
        private RelayMachine Start(RelayMachine? earlier = null)
        {
            _started++;
            var relay = Network.Start(earlier?.Index ?? _started, incarnation: _started, earlier?.Folder ?? (_hasFolders ? new() : null));
            relay.Start();
            return relay;
        }

        /// <summary>Starts a relay that joins late. Some of its pages move to another relay before that.</summary>
        private void StartAlone()
        {
            _started++;
            var relay = Network.Start(_started, incarnation: _started, _hasFolders ? new() : null);
            relay.StartAlone();
            LoneVisitors.AddRange(Enumerable.Range(0, KeptRooms).Select(room => Visit(room, relay)));
            Network.After(TimeSpan.FromSeconds(5), () => LoneVisitors.ForEach(FillInAndPerhapsMove));
            Network.After(TimeSpan.FromMilliseconds(5000 + Network.Random.Next(8000)), relay.Join);
        }

        private void FillInAndPerhapsMove(VirtualPage page)
        {
            Assert.True(page.Client.IsInRoom);
            page.FillIn("score", "0");
            if (Network.Random.Next(3) > 0)
                return;

            page.Break(isNoticed: Network.Random.Next(2) == 0);
            ComeBack(page);
        }

        private VirtualPage Visit(int room) => Visit(room, Any(Joined));

        private VirtualPage Visit(int room, RelayMachine relay) =>
            new(Network, relay, new RoomJoinOptions($"KEPT-{room}") { StateRetention = TimeSpan.FromHours(1) });

        private void ComeBack(VirtualPage page) =>
            Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(1500)), () => page.Connect(Any(Joined)));

        private RelayMachine Any(RelayMachine[] relays) => relays[Network.Random.Next(relays.Length)];
    }
}
