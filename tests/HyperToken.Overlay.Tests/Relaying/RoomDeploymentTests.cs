using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Relays are replaced, added and removed at random, as an orchestrator does it, while pages keep writing.</summary>
public sealed class RoomDeploymentTests
{
    private const int FarewellsDuringHandOver = 963;

    public static TheoryData<int> Seeds => [.. RoomFaultTests.SearchedSeeds.Union([FarewellsDuringHandOver])];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void A_deployment_loses_no_room_and_no_removed_user(int seed)
    {
        var run = new Run((ulong)seed);

        run.Deploy();
        run.Deploy();

        run.AssertNothingIsLost();
    }

    private sealed class Run
    {
        private const int KeptRooms = 24, SlowBytesPerSecond = 24 << 10;
        private const string RemovedUser = "mallory";

        private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(5), ProbeInterval = TimeSpan.FromMilliseconds(500);

        private readonly VirtualNetwork _network;
        private readonly bool _hasFolders;
        private readonly bool _alwaysDrains;

        /// <summary>Whether the lines are so slow that copying the rooms takes longer than a stop may last.</summary>
        private readonly bool _isSlow;

        private readonly string _text;
        private readonly List<string> _steps = [];
        private readonly List<string> _errors = [];
        private readonly VirtualPage _player;
        private int _turn;
        private bool _isPlaying = true;
        private ulong _started;

        public Run(ulong seed)
        {
            _network = VirtualNetwork.ForRelays(seed);
            _network.TimerResolution = TimeSpan.FromMilliseconds(20);
            _hasFolders = Chance(70);
            _alwaysDrains = Chance(30);
            _isSlow = Chance(50);
            _text = $"\"{new string('x', _isSlow ? 10_000 : 10)}\"";
            for (var relays = 2 + _network.Random.Next(5); relays > 0; relays--)
                Start();
            AwaitReady();

            var writers = Enumerable.Range(0, KeptRooms).Select(room => Enter($"KEPT-{room}")).ToList();
            _player = Enter("GAME");
            _network.RunUntil(() => writers.Append(_player).All(page => page.Client.IsInRoom));
            writers.ForEach(writer => writer.Write("text", _text));
            var moderator = AnyRelay();
            moderator.Component.RemovedUsers.TryRemove(RemovedUser, TimeSpan.FromDays(1), new RelayTurn(_network.Now, moderator));
            _network.RunFor(TimeSpan.FromSeconds(2));
            writers.ForEach(writer => writer.Leave());
            _network.RunFor(TimeSpan.FromSeconds(_network.Random.Next(8)));

            Array.ForEach(Relays, SetSpeed);
            KeepPlaying();
        }

        private RelayMachine[] Relays => [.. _network.Relays];

        public void Deploy()
        {
            (string Name, Action Run)[] deployments =
            [
                ("rolling update with the same folders", () => ReplaceInTurn(keepsFolders: true)),
                ("rolling update with empty folders", () => ReplaceInTurn(keepsFolders: false)),
                ("rolling update with a surge", () => Array.ForEach(Relays, relay => Replace([relay]))),
                ("blue/green", () => Replace(Relays)),
                ("scale-out", () => Add(1 + _network.Random.Next(3))),
                ("scale-in", () => Stop([.. Relays.Where(_ => Chance(70)).Take(Relays.Length - 2)], drains: _alwaysDrains || _isSlow)),
            ];
            var (name, run) = deployments[_network.Random.Next(deployments.Length)];
            _steps.Add($"{name} of {Relays.Length}");
            run();
        }

        public void AssertNothingIsLost()
        {
            _isPlaying = false;
            Array.ForEach(Relays, relay => relay.BytesPerSecond = null);
            _network.RunFor(TimeSpan.FromSeconds(10));
            var visitors = Enumerable.Range(0, KeptRooms).Select(room => Enter($"KEPT-{room}")).ToList();
            var spectator = Enter("GAME");
            _network.RunFor(TimeSpan.FromSeconds(15));

            var run = $"{string.Join(", ", _steps)}; folders: {_hasFolders}, slow: {_isSlow}, drains: {_alwaysDrains}";
            var lost = visitors.Count(visitor => visitor.FirstState != $"text={_text}");
            Assert.True(lost == 0, $"{lost} of {KeptRooms} rooms are lost in: {run}");
            Assert.Equal(_turn == 0 ? "" : $"turn={_turn}", spectator.FirstState);
            Assert.All(Relays, relay => Assert.True(relay.Component.RemovedUsers.Refuses(RemovedUser, _network.Now), run));
            Assert.True(_errors is [] || (_isSlow && !_alwaysDrains), $"{_errors.FirstOrDefault()} In: {run}");
        }

        private void ReplaceInTurn(bool keepsFolders)
        {
            foreach (var relay in Relays)
            {
                Stop([relay], drains: _alwaysDrains);
                _network.RunFor(TimeSpan.FromMilliseconds(_network.Random.Next(3000)));
                Start(keepsFolders ? relay : null);
                AwaitReady();
            }
        }

        private void Replace(RelayMachine[] old)
        {
            Add(old.Length);
            Stop(old, drains: _alwaysDrains || (_isSlow && old.Length > 1));
        }

        private void Add(int count)
        {
            for (var i = 0; i < count; i++)
                Start();
            AwaitReady();
        }

        private void Start(RelayMachine? earlier = null)
        {
            _started++;
            var relay = _network.Start(earlier?.Index ?? _started, incarnation: _started, earlier?.Folder ?? (_hasFolders ? new() : null));
            relay.Component.Start(_network.Now, hasNetwork: true);
            if (_steps.Count > 0)
                SetSpeed(relay);
        }

        private void Stop(RelayMachine[] relays, bool drains)
        {
            if (drains)
            {
                Array.ForEach(relays, relay => relay.LifeCycle.SetDraining(true));
                Probe(() => relays.All(relay => relay.LifeCycle.HasDrainEnded));
                Assert.All(relays, relay => Assert.True(relay.LifeCycle.IsDrained, $"{relay.LifeCycle}"));
            }

            foreach (var relay in relays)
                _network.After(TimeSpan.FromMilliseconds(_network.Random.Next(300)), () => Stop(relay));
            Probe(() => !relays.Intersect(Relays).Any());
            _errors.AddRange(relays.SelectMany(relay => relay.LifeCycle.Partings, (_, parting) => parting.Message));
        }

        private void Stop(RelayMachine relay)
        {
            if (_player.Relay == relay)
                _player.Break(isNoticed: true);
            relay.LifeCycle.Stop(StopLimit);
        }

        private void KeepPlaying() => _network.After(TimeSpan.FromMilliseconds(_network.Random.Next(2000)), () =>
        {
            if (_player.Relay is null)
                _player.Connect(AnyRelay());
            else if (_isPlaying && _player.Client.IsInRoom)
                _player.Write("turn", $"{++_turn}");
            KeepPlaying();
        });

        private void AwaitReady() => Probe(() => Relays.All(relay => relay.LifeCycle.IsReady));

        private void Probe(Func<bool> condition)
        {
            for (var end = _network.Now + TimeSpan.FromMinutes(10); !condition(); _network.RunFor(ProbeInterval))
                Assert.True(_network.Now < end, $"{_steps.LastOrDefault()} does not end.");
        }

        private void SetSpeed(RelayMachine relay) => relay.BytesPerSecond = _isSlow ? SlowBytesPerSecond : null;

        private VirtualPage Enter(string code) =>
            new(_network, AnyRelay(), new RoomJoinOptions(code) { StateRetention = TimeSpan.FromHours(12) });

        private RelayMachine AnyRelay()
        {
            var open = Array.FindAll(Relays, relay => !relay.LifeCycle.IsStopping);
            return open[_network.Random.Next(open.Length)];
        }

        private bool Chance(int percent) => _network.Random.Next(100) < percent;
    }
}
