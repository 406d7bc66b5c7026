using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Pages write, send and broadcast while they sleep, freeze and change relays, all at random.</summary>
public sealed class RoomSleepTests
{
    public static TheoryData<int> Seeds => [.. RoomFaultTests.SearchedSeeds];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Messages_follow_writes_and_a_page_that_was_replaced_does_not_act_as_host(int seed)
    {
        var run = new Run((ulong)seed, bystanders: seed % 5 == 0 ? 40 : 0);
        for (var step = 0; step < 400; step++)
            run.Step();

        run.Network.RunUntil(() => run.Pages.All(IsActive));
        run.Network.RunFor(TimeSpan.FromSeconds(10));

        Assert.Single(run.Pages, page => page.IsHost);
        Assert.Contains(run.Pages, page => page.Announcements.Count > 0);
        foreach (var page in run.Pages)
        {
            Assert.DoesNotContain(page.Announcements, each => each.TurnInState < each.Turn);
            Assert.Equal(run.Pages[0].State, page.State);
            foreach (var turns in page.Announcements.GroupBy(each => each.From, each => each.Turn))
                Assert.Equal(turns.Distinct().Order(), turns);

            Assert.All(
                run.Pages.Where(other => other != page),
                other => Assert.Equal(Enumerable.Range(1, other.Broadcasts), page.PayloadsBySender.GetValueOrDefault(other.Id) ?? []));
        }

        run.Board.AssertEventsWereMutualAndLeave();
    }

    private static bool IsActive(VirtualPage page) => !page.IsAsleep && page.Client.IsInRoom;

    private sealed class Run
    {
        /// <summary>The time in which all relays and pages learn of a new host.</summary>
        private static readonly TimeSpan NewsTime = TimeSpan.FromSeconds(1);

        private readonly RelayMachine[] _relays;
        private readonly Dictionary<VirtualPage, Instant> _hostSince = [];
        private readonly Dictionary<VirtualPage, Instant> _wokeAt = [];
        private readonly Dictionary<VirtualPage, Instant> _frozenAt = [];

        public Run(ulong seed, int bystanders)
        {
            Network = VirtualNetwork.ForRelays(seed, RoomWorld.LiveSettings);
            Network.TimerResolution = TimeSpan.FromMilliseconds(20);
            _relays = [.. Enumerable.Range(1, 1 + (int)(seed % 6)).Select(index => Network.Start((ulong)index))];
            Array.ForEach(_relays, relay => relay.Start());
            Network.RunFor(TimeSpan.FromSeconds(3));
            Pages = [.. Enumerable.Range(0, 5).Select(_ => Enter(Any(_relays)))];
            Network.RunFor(TimeSpan.FromSeconds(2));

            // Server code makes the room large, and never becomes its host.
            for (var i = 0; i < bystanders; i++)
                Enter(_relays[0], new ClientTraits { IsInProcess = true });

            Network.RunFor(TimeSpan.FromSeconds(2));
            Board = new DrawingBoard(Network);
            Network.LossPercent = 2 * Network.Random.Next(2);
        }

        public VirtualNetwork Network { get; }

        public DrawingBoard Board { get; }

        public VirtualPage[] Pages { get; }

        public void Step()
        {
            var page = Any([.. Pages.Where(each => !each.IsAsleep)]);

            // One page stays, so that there is somebody to take over.
            var mayRest = IsActive(page) && Pages.Count(IsActive) > 1;
            switch (Network.Random.Next(100))
            {
                case < 60:
                    page.Announce(Any([.. Pages.Where(other => other != page)]));
                    break;
                case < 88:
                    page.Broadcast();
                    break;
                case < 92 when mayRest:
                    page.Break(isNoticed: Network.Random.Next(2) == 0);
                    ComeBack(page);
                    break;
                case >= 92 and < 96 when mayRest:
                    Freeze(Network.Random.Next(2) == 0 ? HostOr(page) : page);
                    break;
                case >= 96 when mayRest:
                    Sleep(HostOr(page));
                    break;
            }

            Network.RunFor(TimeSpan.FromMilliseconds(Network.Random.Next(2) == 0 ? Network.Random.Next(1000) : 0));
            CheckHosts();
        }

        private VirtualPage HostOr(VirtualPage page) => Pages.FirstOrDefault(each => IsActive(each) && each.IsHost) ?? page;

        private void Freeze(VirtualPage page)
        {
            page.AnnounceFreezing();
            page.Sleep();
            _frozenAt[page] = Network.Now;
            WakeLater(page);
        }

        private void Sleep(VirtualPage page)
        {
            if (Network.Random.Next(3) > 0)
                page.Break(isNoticed: true);

            page.Sleep();
            WakeLater(page);
        }

        private void WakeLater(VirtualPage page) => Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(30_000)), () =>
        {
            _wokeAt[page] = Network.Now;
            _frozenAt.Remove(page);
            page.Wake(overdueTimer: CheckHosts);
            if (page.Relay is null)
                ComeBack(page);
        });

        /// <summary>No page is the host beside one that has taken over during its sleep, and no frozen page stays the host.</summary>
        private void CheckHosts()
        {
            foreach (var page in Pages)
            {
                if (!page.IsAsleep && page.IsHost)
                    _hostSince.TryAdd(page, Network.Now);
                else
                    _hostSince.Remove(page);
            }

            foreach (var (page, wokeAt) in _wokeAt.Where(each => _hostSince.ContainsKey(each.Key)))
                Assert.DoesNotContain(_hostSince, other => other.Key != page && other.Value + NewsTime < wokeAt);

            // A letter between relays that is lost twice takes over a second.
            var freezeTime = Network.LossPercent > 0 ? 2 * NewsTime : NewsTime;
            foreach (var (frozen, _) in _frozenAt.Where(each => each.Value + freezeTime < Network.Now))
                Assert.DoesNotContain(Pages, page => IsActive(page) && page.View.HostPageId == frozen.Id && !HasJustWoken(page));
        }

        /// <summary>Such a page has yet to read what has arrived.</summary>
        private bool HasJustWoken(VirtualPage page) => _wokeAt.GetValueOrDefault(page) == Network.Now;

        private VirtualPage Enter(RelayMachine relay, ClientTraits? traits = null) =>
            new(Network, relay, new RoomJoinOptions("ROOM"), traits);

        private void ComeBack(VirtualPage page) =>
            Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(1500)), () => page.Connect(Any(_relays)));

        private T Any<T>(T[] choices) => choices[Network.Random.Next(choices.Length)];
    }
}
