namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Rooms change, expire and are erased at random, while folders hang, fill up, lose flushes, and return from the past.</summary>
public sealed class RoomDiskTests
{
    private const int CopyOvertakesDeletions = 286;

    public static TheoryData<int> Seeds => [.. RoomFaultTests.SearchedSeeds.Union([CopyOvertakesDeletions])];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Every_room_has_what_was_written_since_its_last_end_and_nothing_else(int seed)
    {
        var run = new Run((ulong)seed);
        for (var step = 0; step < 12; step++)
            run.Step();

        run.Board.AssertEventsWereMutualAndLeave();
    }

    private sealed class Run
    {
        private const string Brief = "BRIEF";

        private readonly RoomWorld _world;
        private readonly List<VirtualFolder> _backups = [];
        private readonly List<string> _steps = [];
        private readonly HashSet<string> _erasedKeys = [];

        /// <summary>The keys that each room must have.</summary>
        private readonly Dictionary<string, List<string>> _expected = new()
        {
            [$"{Brief}-1"] = [],
            [$"{Brief}-2"] = [],
            ["LASTING-1"] = [],
            ["LASTING-2"] = [],
        };

        private int _keys;

        public Run(ulong seed)
        {
            _world = new RoomWorld(seed);
            if (seed % 2 == 0)
                _world.ClockError = () => Any([TimeSpan.Zero, TimeSpan.FromMinutes(10), TimeSpan.FromDays(3)]) * Any([1, -1]);

            _world.StartEmpty(Any([3, 4, 6]));
            VisitAll();
            TakeBackup();
            Board = new DrawingBoard(_world.Network);
        }

        public DrawingBoard Board { get; }

        public void Step()
        {
            var fault = Any<Action>([TakeBackup, Replace, Expire, Erase, Churn, Return, Return, StartMixture, FailDisk, LoseFlushes]);
            _steps.Add(fault.Method.Name);
            fault();
            VisitAll();
            Assert.True(!_erasedKeys.Overlaps(_world.StoredKeys), $"An erased key is in a folder after {string.Join(", ", _steps)}");
            while (_world.Relays.Length > 6)
                _backups.Add(_world.TakeAway(_world.AnyRelay()));
        }

        private void TakeBackup() => _backups.Add(_world.AnyRelay().Folder!.Copy());

        private void Replace()
        {
            _backups.Add(_world.TakeAway(_world.AnyRelay()));
            _world.StartEmpty(1);
        }

        private void Expire()
        {
            _world.Network.RunFor(RoomWorld.Short + TimeSpan.FromSeconds(5));
            foreach (var (_, keys) in _expected.Where(each => RetentionOf(each.Key) == RoomWorld.Short))
                keys.Clear();
        }

        private void Erase()
        {
            var (code, keys) = Any([.. _expected]);
            var member = Any([true, false]) ? Enter(code) : null;
            Assert.Null(_world.Erase(code).Obstacle);
            _erasedKeys.UnionWith(keys);
            keys.Clear();
            if (member is not null)
                CheckAndLeave(member, code);
        }

        private void Churn()
        {
            var code = Any([.. _expected.Keys]);
            var page = Enter(code);
            Delete(page, code);
            _world.Churn(page);
            CheckAndLeave(page, code);
        }

        /// <summary>A room may be in use when the old folder returns, or be entered just then.</summary>
        private void Return()
        {
            var code = Any([.. _expected.Keys]);
            var member = Any([true, false]) ? Enter(code) : null;
            _world.Start(Any(_backups).Copy());
            _world.Network.RunFor(TimeSpan.FromMilliseconds(_world.Network.Random.Next(2500)));
            member ??= Enter(code);
            _world.Settle();
            CheckAndLeave(member, code);
        }

        /// <summary>Starts empty, old and current folders in any order.</summary>
        private void StartMixture()
        {
            VirtualFolder[] folders = [.. _world.StandStill(TimeSpan.FromDays(Any([0, 3, 30]))), new(), Any(_backups).Copy()];
            foreach (var folder in folders)
                _world.Network.After(TimeSpan.FromMilliseconds(_world.Network.Random.Next(12_000)), () => _world.Start(folder));

            _world.Settle();
            _world.Settle();
        }

        private void FailDisk()
        {
            var relay = _world.AnyRelay();
            var folder = relay.Folder!;
            folder.IsFull = Any([true, false]);
            folder.Hangs = !folder.IsFull;
            Any<Action>([VisitAll, Expire, Churn])();
            VisitAll();
            if (Any([true, false]))
                _world.StartAll(_world.TakeAway(relay).Copy());

            folder.IsFull = false;
            folder.Hangs = false;
        }

        private void LoseFlushes()
        {
            var relay = _world.AnyRelay();
            var flushed = relay.Folder!.Copy();
            Any<Action>([VisitAll, Erase, Expire])();
            _world.Network.Kill(relay);
            _world.StartAll(flushed);
        }

        private void VisitAll()
        {
            foreach (var (code, keys) in _expected)
            {
                var page = Enter(code);
                if (_world.Network.Random.Next(4) == 0)
                    Delete(page, code);
                if (Any([true, false]))
                {
                    keys.Add($"key{++_keys:000}");
                    page.Write(keys[^1], "1");
                }

                CheckAndLeave(page, code);
            }

            _world.Settle();
        }

        private void Delete(VirtualPage page, string code)
        {
            if (_expected[code] is not [var oldest, ..] keys)
                return;

            page.Write(oldest, "");
            keys.Remove(oldest);
        }

        private VirtualPage Enter(string code)
        {
            var page = _world.Enter(code, RetentionOf(code));
            Check(page, code);
            return page;
        }

        private void CheckAndLeave(VirtualPage page, string code)
        {
            _world.Leave(page);
            Check(page, code);
        }

        private void Check(VirtualPage page, string code)
        {
            var expected = string.Join(' ', _expected[code].Select(key => $"{key}=1"));
            Assert.True(page.State == expected, $"{code} has '{page.State}', not '{expected}', after {string.Join(", ", _steps)}");
        }

        private static TimeSpan RetentionOf(string code) =>
            code.StartsWith(Brief, StringComparison.Ordinal) ? RoomWorld.Short : RoomWorld.Long;

        private T Any<T>(IReadOnlyList<T> choices) => choices[_world.Network.Random.Next(choices.Count)];
    }
}
