using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Members broadcast and write while relays die and start, and connections break, all at random.</summary>
public sealed class RoomFaultTests
{
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_ROOM_SEEDS") ?? "25"))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nothing_is_lost_or_comes_twice_and_lists_and_states_agree(int seed)
    {
        var run = new Run((ulong)seed, members: seed % 5 == 0 ? 120 : 9);
        for (var step = 0; step < 400; step++)
            run.Step();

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
        run.Network.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(newcomers, newcomer => Assert.Equal(run.Pages[0].State, newcomer.FirstState));
    }

    private sealed class Run
    {
        public const string Code = "ROOM";

        private ulong _started;
        private Instant _calmUntil;

        public Run(ulong seed, int members)
        {
            Network = VirtualNetwork.ForRelays(seed);
            RelayMachine[] relays = [Network.Start(_started++), Network.Start(_started++), Network.Start(_started++)];
            Network.RunFor(TimeSpan.FromSeconds(2));
            for (var i = 0; i < members; i++)
                Pages.Add(new VirtualPage(
                    Network, Any(relays), new RoomJoinOptions(Code) { WantsMemberList = i % 3 != 2, ProfileJson = $"{i}" }));

            Network.RunFor(TimeSpan.FromSeconds(2));
            Pages.ForEach(page => page.Events.Clear());
            Host = Pages[0].View.HostPageId;
        }

        public VirtualNetwork Network { get; }

        public List<VirtualPage> Pages { get; } = [];

        public string? Host { get; }

        public void Step()
        {
            var page = Pages[Network.Random.Next(9)];
            switch (Network.Random.Next(100))
            {
                case < 60:
                    page.Broadcast();
                    break;
                case < 90:
                    page.Write($"key{Network.Random.Next(6)}", Network.Random.Next(5) == 0 ? "" : $"{Network.Random.Next(1000)}");
                    break;
                case < 97 when page.Relay is not null && page.Client.IsInRoom:
                    page.Break(isNoticed: Network.Random.Next(2) == 0);
                    ComeBack(page);
                    break;
                case >= 97 when Network.Now > _calmUntil:
                    Replace(Any([.. Network.Relays]));
                    break;
            }

            Network.RunFor(TimeSpan.FromMilliseconds(Network.Random.Next(3) == 0 ? Network.Random.Next(200) : 0));
        }

        /// <summary>
        /// A member that loses two relays in a row can be away for longer than the others wait, so the faults leave it time.
        /// </summary>
        private void Replace(RelayMachine victim)
        {
            _calmUntil = Network.Now + TimeSpan.FromSeconds(5);
            Network.Kill(victim);
            foreach (var page in Pages.Where(page => page.Relay == victim))
            {
                page.Break();
                ComeBack(page);
            }

            Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(1000)),
                () => Network.Start(_started++).Component.Start(Network.Now, hasNetwork: true));
        }

        private void ComeBack(VirtualPage page) =>
            Network.After(TimeSpan.FromMilliseconds(Network.Random.Next(1500)), () => page.Connect(Any([.. Network.Relays])));

        private RelayMachine Any(RelayMachine[] relays) => relays[Network.Random.Next(relays.Length)];
    }
}
