using HyperToken.Overlay.Claims;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Coins are spent again and again, while keepers fill up, stall, crash, come and go, and networks split and merge.</summary>
public sealed class ClaimFaultTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(
        int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_FIRST_CLAIM_SEED") ?? "1"),
        int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_CLAIM_SEEDS") ?? "10"))];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void A_spent_coin_should_stay_spent(int seed)
    {
        var run = new Run((ulong)seed);
        for (var step = 0; step < 4; step++)
            run.Step();

        run.AssertAllIsSettled();
    }

    private sealed class Run
    {
        private readonly ClaimWorld _world;
        private readonly CoinLedger _ledger;
        private readonly List<string> _steps = [];
        private int _junk;

        public Run(ulong seed)
        {
            _world = new ClaimWorld(seed) { HasFiles = seed % 5 != 0 };
            _world.Settings = _world.Settings with { IsInMemory = !_world.HasFiles, MaxKeys = Any([150, int.MaxValue]) };
            _ledger = new CoinLedger(_world, () => string.Join(", ", _steps));
            _steps.Add($"{_world.Start(Any([2, 2, 3, 3, 3, 4, 5, 5, 8, 12, 19, 24, 40])).Length} keepers");
            Trade(_world.Alive);
        }

        public void Step()
        {
            var fault = Any<Action>(
                [Flood, StallInTurn, StallInTurn, Restart, FailDisks, Replace, CrashAndReplace, Split, SplitForLong, Merge]);
            _steps.Add($"{fault.Method.Name} at {_world.Network.Now.Micros / 1_000_000} s");
            fault();
            Wait(Any([0, 5, 70]));
        }

        public void AssertAllIsSettled()
        {
            Wait(13 * 60);
            _ledger.AssertAllIsSettled(Any(_world.Alive));
        }

        private void Flood()
        {
            var lifetime = TimeSpan.FromSeconds(Any([70, 300]));
            _world.Spend(Any(_world.Alive), Enumerable.Range(0, 170).Select(_ => _world.Sign(Claim.KeyOf($"junk {_junk++}"), 0, lifetime)));
            Any<Action>([() => Trade(_world.Alive), StallInTurn, () => Join(_world.Alive, 1 + Next(3))])();
        }

        /// <summary>Each group stalls before the earlier one goes on, and newcomers may join meanwhile.</summary>
        private void StallInTurn()
        {
            Keeper[] stalled = [];
            for (var turn = 0; turn < 2; turn++)
            {
                var next = Some(_world.Alive.Except(Next(2) == 0 ? stalled : []));
                Array.ForEach(next, keeper => keeper.Node.Stall());
                Array.ForEach([.. stalled.Except(next)], keeper => keeper.Node.Resume());
                stalled = next;
                Wait(Any([0, 2, 45, 120]));
                Keeper[] running = [.. _world.Alive.Except(stalled)];
                if (running is not [] && Next(4) == 0)
                    running = [.. running, .. Join(running, 1 + Next(4))];

                Trade(running);
            }

            Array.ForEach(stalled, keeper => keeper.Node.Resume());
        }

        /// <summary>
        /// Any number of keepers crash with their files. One may also lose its claims, if the others have had time to copy them.
        /// </summary>
        private void Restart()
        {
            var keepsDisks = _world.HasFiles && Next(3) > 0;
            if (!keepsDisks)
                AwaitCalm();

            var all = _world.Alive;
            var crashed = keepsDisks ? Some(all) : [Any(all)];
            Array.ForEach(crashed, keeper => keeper.Node.Crash());
            Trade(_world.Alive);
            foreach (var keeper in crashed)
            {
                keeper.Restart(keepsDisks);
                keeper.Join(all);
                Wait(Next(2));
                if (crashed.Length < 6)
                    Trade(_world.Alive);
            }
        }

        private void FailDisks()
        {
            var failing = Some(_world.Alive);
            Array.ForEach(failing, keeper => keeper.Disk?.Fails = true);
            Trade(_world.Alive);
            Array.ForEach(failing, keeper => keeper.Disk?.Fails = false);
        }

        /// <summary>Some or all keepers drain and leave, after as many have joined. Those that cannot hand over stay.</summary>
        private void Replace()
        {
            var old = Any([Some(_world.Alive), _world.Alive]);
            Join(_world.Alive, Math.Clamp(old.Length + Next(3) - 1, 2, 25));
            Wait(Any([0, 3]));
            Array.ForEach(old, keeper => keeper.SetDraining(true));
            Trade(_world.Alive);
            Wait(5);
            foreach (var keeper in old)
            {
                if (keeper.Holding.IsSettled)
                    keeper.Leave();
                else
                    keeper.SetDraining(false);
            }

            Trade(_world.Alive);
        }

        private void CrashAndReplace()
        {
            AwaitCalm();
            var crashed = Some(_world.Alive).Take(Math.Max(1, _world.Alive.Length / 4)).ToArray();
            Array.ForEach(crashed, keeper => keeper.Node.Crash());
            Join(_world.Alive, crashed.Length);
            Trade(_world.Alive);
        }

        /// <summary>For less than ten minutes, at most one side gives verdicts.</summary>
        private void Split() => Partition(Any([0, 30, 200]), isHiding: false);

        private void SplitForLong() => Partition(13 * 60, isHiding: true);

        private void Partition(int seconds, bool isHiding)
        {
            var side = Some(_world.Alive).Select(keeper => keeper.Node).ToHashSet();
            _world.Network.CanReach = (one, other) => side.Contains(one) == side.Contains(other);
            _ledger.MayBeHidden = isHiding;
            Wait(seconds);
            Trade(_world.Alive);
            _world.Network.CanReach = static (_, _) => true;
            if (isHiding)
                Reunite();
        }

        private void Merge()
        {
            var old = _world.Alive;
            var others = _world.Start(Any([1, 3, 25]));
            _ledger.MayBeHidden = true;
            Trade(others);
            _world.Add().Join(Any(old), Any(others));
            Reunite();
        }

        private void Reunite()
        {
            AwaitCalm();
            _ledger.AssertContradictionsWereRaised(_world.Alive);
            _ledger.MayBeHidden = false;
        }

        /// <summary>Floods have expired by then, and every keeper has had a few rounds.</summary>
        private void AwaitCalm() => Wait(11 * 60);

        private Keeper[] Join(Keeper[] seeds, int count)
        {
            Keeper[] newcomers = [.. Enumerable.Range(0, count).Select(_ => _world.Add())];
            Array.ForEach(newcomers, keeper => keeper.Join(seeds));
            Wait(Any([0, 1, 10]));
            return newcomers;
        }

        private void Trade(Keeper[] at)
        {
            if (at is not [])
                _ledger.Trade(() => Any(at));
        }

        private void Wait(int seconds) => _world.Network.RunFor(TimeSpan.FromSeconds(seconds));

        /// <summary>At least one, and not all unless there is only one.</summary>
        private Keeper[] Some(IEnumerable<Keeper> keepers)
        {
            Keeper[] shuffled = [.. keepers.Select(keeper => (keeper, Next(1000))).OrderBy(each => each.Item2).Select(each => each.keeper)];
            return [.. shuffled.Take(1 + Next(Math.Max(1, shuffled.Length - 1)))];
        }

        private int Next(int count) => _world.Network.Random.Next(count);

        private T Any<T>(IReadOnlyList<T> choices) => choices[Next(choices.Count)];
    }
}
