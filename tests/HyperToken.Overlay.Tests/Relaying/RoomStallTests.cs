using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>
/// Two or three relays are deployed, while any of them stalls at any moment, and pages fill in defaults. No saved value may be replaced,
/// and all that the relays tell their operator must be true.
/// </summary>
public sealed class RoomStallTests
{
    /// <summary>Each of these has found a fault that only one seed in a thousand finds.</summary>
    private static readonly int[] RareSeeds = [32, 350, 524, 722, 1134, 1154, 1616];

    public static TheoryData<int> Seeds => [.. RoomFaultTests.SearchedSeeds.Union(RareSeeds)];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Stalls_cost_no_saved_value_and_relays_tell_the_truth(int seed)
    {
        var run = new Run((ulong)seed, hasBoard: RoomFaultTests.SearchedSeeds.Contains(seed));

        run.Deploy();
        run.Deploy();

        run.AssertNothingIsLostOrUntrue();
    }

    private sealed class Run
    {
        private const int KeptRooms = 24, SlowBytesPerSecond = 96 << 10;

        private static readonly TimeSpan MaxWaitForRoom = TimeSpan.FromSeconds(15);

        private readonly VirtualNetwork _network;
        private readonly RoomDeployment _deployment;
        private readonly RelayStatements _statements;
        private readonly Dictionary<string, string> _saved = [];
        private readonly Queue<string> _toErase = new(["NOTES-1", "NOTES-2", "NOTES-3"]);
        private readonly bool _isSlow;
        private readonly DrawingBoard? _board;
        private bool _isDisturbed;

        public Run(ulong seed, bool hasBoard)
        {
            _network = VirtualNetwork.ForRelays(seed, RoomWorld.LiveSettings);
            _network.TimerResolution = TimeSpan.FromMilliseconds(20);
            _statements = new RelayStatements(_network, _saved);
            _isSlow = Chance(40);
            _deployment = new RoomDeployment(_network, hasFolders: Chance(70))
            {
                AlwaysDrains = Chance(50),
                StopLimit = TimeSpan.FromMinutes(5),
                IsDisturbed = true,
                Start = Start,
                Stopping = _ => PerhapsStallSoon(),
                Probing = _statements.CheckAll,
            };
            _deployment.Add(2 + _network.Random.Next(2));
            _network.HasPlainPeer = Chance(30);
            SaveRooms($"\"{new string('x', _isSlow ? 10_000 : 10)}\"");
            _board = hasBoard ? new DrawingBoard(_network) : null;

            _isDisturbed = true;
            Array.ForEach(_deployment.Relays, SetSpeed);
            Repeat(maxPause: 40, Stall);
            Repeat(maxPause: 1, Visit);
            Repeat(maxPause: 20, Operate);
        }

        private RelayMachine[] Serving =>
            [.. _network.Relays.Where(relay => relay is { IsStalled: false, LifeCycle.IsStopping: false })];

        public void Deploy()
        {
            if (Chance(25))
                DestroyOneWhenSafe();
            else
                _deployment.Deploy();
        }

        public void AssertNothingIsLostOrUntrue()
        {
            _isDisturbed = false;
            _deployment.Probe(() => Serving.Length == _deployment.Relays.Length && Serving.All(relay => relay.Side == 0));
            Array.ForEach(Serving, relay => relay.BytesPerSecond = null);
            _network.RunFor(UnmetRelays.FoundingTime);
            var visitors = _saved.Keys.ToDictionary(code => code, code => Enter(code, AnyOf(Serving)));
            _network.RunFor(MaxWaitForRoom);

            var lost = visitors.Count(visit => visit.Value.FirstState != _saved[visit.Key]);
            Assert.True(lost == 0, $"{lost} of {_saved.Count} rooms are lost in: {_deployment}");

            // A relay that has restarted while another was missing expects that one until the time-out.
            var end = _network.Now + NodeLifeCycle.PartitionTimeout;
            _deployment.Probe(() => _statements.MayStopAnyRelay() || _network.Now >= end);
            Assert.True(_statements.Untruths is [], $"{_statements.Untruths.FirstOrDefault()} in: {_deployment}");
            var advice = _statements.Advise();
            Assert.True(advice.IsSafe, $"All is well, but {advice.Summary} after: {_deployment}");
            _board?.AssertEventsWereMutualAndLeave();
        }

        private void SaveRooms(string text)
        {
            var writers = Enumerable.Range(0, KeptRooms).Select(room => $"KEPT-{room}").Concat(_toErase)
                .ToDictionary(code => code, code => Enter(code, AnyOf(Serving)));
            _network.RunUntil(() => writers.Values.All(page => page.Client.IsInRoom));
            foreach (var writer in writers.Values)
                writer.Write("text", text);

            _network.RunFor(TimeSpan.FromSeconds(2));
            foreach (var (code, writer) in writers)
            {
                if (!_toErase.Contains(code))
                    _saved[code] = writer.State;

                writer.Leave();
            }

            _network.RunFor(UpTo(8));
        }

        /// <summary>Takes <c>status</c> at its word: kills a relay, deletes its folder, and starts another.</summary>
        private void DestroyOneWhenSafe()
        {
            PerhapsStallSoon();
            _network.RunFor(UpTo(10));
            _deployment.Probe(_statements.MayStopAnyRelay);
            var victim = AnyOf(_deployment.Relays);
            _deployment.Record($"{victim} destroyed");
            _network.Kill(victim);
            _deployment.Add(1);
        }

        /// <summary>A relay cannot join while all its bootstrap peers are stalled.</summary>
        private void Start(RelayMachine relay)
        {
            if (CanJoin())
            {
                relay.Start();
            }
            else
            {
                relay.StartAlone();
                KeepDialling();
            }

            if (!_isDisturbed)
                return;

            SetSpeed(relay);
            PerhapsStallSoon();

            bool CanJoin() => _network.HasPlainPeer || _network.Relays.Any(other => other != relay && other.Answers(side: 0));

            void KeepDialling() => _network.After(UpTo(2), () => relay.WhenRunning(CanJoin() ? relay.Join : KeepDialling));
        }

        /// <summary>The seconds after a start or a stop are the most dangerous.</summary>
        private void PerhapsStallSoon()
        {
            if (Chance(40))
                _network.After(UpTo(3), Stall);
        }

        private void Stall()
        {
            if (!_isDisturbed || _deployment.Relays is not [_, ..] relays)
                return;

            var first = AnyOf(relays);
            var othersPercent = Chance(30) ? 60 : 0;
            foreach (var relay in relays.Where(relay => !relay.IsStalled && (relay == first || Chance(othersPercent))))
            {
                var length = TimeSpan.FromSeconds(5) + UpTo(25);
                _deployment.Record($"{relay} stalled for {length.Seconds} s");
                relay.Stall(length);
            }
        }

        /// <summary>Opens a saved room, as a page with <c>state.text ??= 0</c> does.</summary>
        private void Visit()
        {
            if (Serving is not [_, ..] relays)
                return;

            var code = AnyOf([.. _saved.Keys]);
            var relay = AnyOf(relays);
            var page = Enter(code, relay);
            var stallsBefore = relay.Stalls;
            page.Entered = () =>
            {
                var isProvisional = page.View.NewKeyStamp > 0;
                _statements.Expect(isProvisional || page.State == _saved[code], $"{relay} takes {code} for new");
                page.FillIn("text", "0");
                _network.After(UpTo(3), page.Leave);
            };
            _network.After(MaxWaitForRoom, () => _statements.Expect(
                page.FirstState is not null || relay.Stalls > stallsBefore || !Serving.Contains(relay), $"{relay} does not open {code}"));
        }

        private void Operate()
        {
            if (Serving is not [_, ..] relays)
                return;

            _statements.Count(AnyOf(relays));
            if (_toErase.TryDequeue(out var code))
                _statements.Erase(AnyOf(relays), Chance(70) ? code : $"{code} MISTYPED");
        }

        private void Repeat(double maxPause, Action action) => _network.After(UpTo(maxPause), () =>
        {
            if (!_isDisturbed)
                return;

            action();
            Repeat(maxPause, action);
        });

        private void SetSpeed(RelayMachine relay) => relay.BytesPerSecond = _isSlow ? SlowBytesPerSecond : null;

        private VirtualPage Enter(string code, RelayMachine relay) =>
            new(_network, relay, new RoomJoinOptions(code) { StateRetention = TimeSpan.FromHours(12) });

        private TimeSpan UpTo(double seconds) => TimeSpan.FromMilliseconds(1 + _network.Random.Next((int)(1000 * seconds)));

        private T AnyOf<T>(T[] choices) => choices[_network.Random.Next(choices.Length)];

        private bool Chance(int percent) => _network.Random.Next(100) < percent;
    }
}
