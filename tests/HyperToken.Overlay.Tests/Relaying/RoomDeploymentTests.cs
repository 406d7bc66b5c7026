using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Relays are replaced, added and removed at random, as an orchestrator does it, while pages keep writing.</summary>
public sealed class RoomDeploymentTests
{
    private const int FarewellsDuringHandOver = 963, ReceiptsBehindCopies = 61;

    public static TheoryData<int> Seeds => [.. RoomFaultTests.SearchedSeeds.Union([FarewellsDuringHandOver, ReceiptsBehindCopies])];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void A_deployment_loses_no_room_and_no_removed_user(int seed)
    {
        var run = new Run((ulong)seed, hasBoard: seed != FarewellsDuringHandOver);

        run.Deploy();
        run.Deploy();

        run.AssertNothingIsLost();
    }

    private sealed class Run
    {
        private const int KeptRooms = 24, SlowBytesPerSecond = 24 << 10;
        private const string RemovedUser = "mallory";

        private readonly VirtualNetwork _network;
        private readonly RoomDeployment _deployment;
        private readonly string _text;
        private readonly VirtualPage _player;
        private readonly DrawingBoard? _board;
        private int _turn;
        private bool _isPlaying;

        public Run(ulong seed, bool hasBoard)
        {
            _network = VirtualNetwork.ForRelays(seed, RoomWorld.LiveSettings);
            _network.TimerResolution = TimeSpan.FromMilliseconds(20);
            _deployment = new RoomDeployment(_network, hasFolders: Chance(70))
            {
                AlwaysDrains = Chance(30),
                IsSlow = Chance(50),
                Start = Start,
                Stopping = SendPlayerAway,
            };
            _text = $"\"{new string('x', _deployment.IsSlow ? 10_000 : 10)}\"";
            _deployment.Add(2 + _network.Random.Next(5));

            var writers = Enumerable.Range(0, KeptRooms).Select(room => Enter($"KEPT-{room}")).ToList();
            _player = Enter("GAME", canMove: seed % 2 == 0);
            _player.AskedToMove = MovePlayer;
            _network.RunUntil(() => writers.Append(_player).All(page => page.Client.IsInRoom));
            writers.ForEach(writer => writer.Write("text", _text));
            var moderator = AnyRelay();
            moderator.Component.RemovedUsers.TryRemove(RemovedUser, TimeSpan.FromDays(1), new RelayTurn(_network.Now, moderator));
            _network.RunFor(TimeSpan.FromSeconds(2));
            writers.ForEach(writer => writer.Leave());
            _network.RunFor(TimeSpan.FromSeconds(_network.Random.Next(8)));
            _board = hasBoard ? new DrawingBoard(_network) : null;

            Array.ForEach(Relays, SetSpeed);
            _isPlaying = true;
            KeepPlaying();
        }

        private RelayMachine[] Relays => [.. _network.Relays];

        public void Deploy() => _deployment.Deploy();

        public void AssertNothingIsLost()
        {
            _isPlaying = false;
            Array.ForEach(Relays, relay => relay.BytesPerSecond = null);
            _network.RunFor(TimeSpan.FromSeconds(10));
            var visitors = Enumerable.Range(0, KeptRooms).Select(room => Enter($"KEPT-{room}")).ToList();
            var spectator = Enter("GAME");
            _network.RunFor(TimeSpan.FromSeconds(15));

            var run = $"{_deployment}";
            var lost = visitors.Count(visitor => visitor.FirstState != $"text={_text}");
            Assert.True(lost == 0, $"{lost} of {KeptRooms} rooms are lost in: {run}");
            Assert.Equal(_turn == 0 ? "" : $"turn={_turn}", spectator.FirstState);
            Assert.All(Relays, relay => Assert.True(relay.Component.RemovedUsers.Refuses(RemovedUser, _network.Now), run));
            Assert.True(
                _deployment is { Errors: [] } or { IsSlow: true, AlwaysDrains: false }, $"{_deployment.Errors.FirstOrDefault()} In: {run}");
            _board?.AssertEventsWereMutualAndLeave();
        }

        private void Start(RelayMachine relay)
        {
            relay.Start();
            if (_isPlaying)
                SetSpeed(relay);
        }

        private void SendPlayerAway(RelayMachine relay)
        {
            if (_player.Relay != relay)
                return;

            if (!_player.Traits.CanMove || !relay.Component.Mover.TryDismiss(_player.AtRelay, _deployment.StopLimit, _network.Now))
                _player.Break(isNoticed: true);
        }

        private void MovePlayer()
        {
            if (Array.FindAll(Relays, relay => !relay.Component.Drain.IsDraining) is [_, ..] staying)
                _player.MoveTo(staying[_network.Random.Next(staying.Length)]);
        }

        private void KeepPlaying() => _network.After(TimeSpan.FromMilliseconds(_network.Random.Next(2000)), () =>
        {
            if (_player.Relay is null)
                _player.Connect(AnyRelay());
            else if (_isPlaying && _player.Client.IsInRoom)
                _player.Write("turn", $"{++_turn}");
            KeepPlaying();
        });

        private void SetSpeed(RelayMachine relay) => relay.BytesPerSecond = _deployment.IsSlow ? SlowBytesPerSecond : null;

        private VirtualPage Enter(string code, bool canMove = false) =>
            new(_network, AnyRelay(), new RoomJoinOptions(code) { StateRetention = TimeSpan.FromHours(12) }, new() { CanMove = canMove });

        private RelayMachine AnyRelay()
        {
            var open = Array.FindAll(Relays, relay => !relay.LifeCycle.IsStopping);
            return open[_network.Random.Next(open.Length)];
        }

        private bool Chance(int percent) => _network.Random.Next(100) < percent;
    }
}
