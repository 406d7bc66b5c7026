using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Spends and checks coins, and holds each verdict against the earlier ones.</summary>
/// <param name="world">The keepers.</param>
/// <param name="describe">Describes the run so far.</param>
internal sealed class CoinLedger(ClaimWorld world, Func<string> describe)
{
    /// <summary>The values for which each coin has had the verdict <see cref="ClaimVerdict.Claimed"/>.</summary>
    private readonly Dictionary<PeerId, HashSet<byte>> _confirmed = [];
    private readonly Dictionary<PeerId, byte> _spendings = [];
    private readonly List<PeerId> _spentTwice = [];
    private int _coins;

    /// <summary>Whether a long partition, or a network that is still apart, may hide a spending.</summary>
    public bool MayBeHidden { get; set; }

    /// <summary>Spends two new coins and two earlier ones, and checks two, all at once and each at any keeper.</summary>
    public void Trade(Func<Keeper> anyKeeper)
    {
        var running = 0;
        for (var call = 0; call < 6; call++)
        {
            var coin = ClaimWorld.Coin(call < 2 ? _coins++ : _coins - 1 - world.Network.Random.Next(Math.Min(_coins, 6)));
            var wasSpent = _confirmed.ContainsKey(coin);
            var claim = call < 4 ? world.Sign(coin, _spendings[coin] = (byte)(_spendings.GetValueOrDefault(coin) + 1)) : null;
            running++;
            anyKeeper().Ask(coin, claim, result =>
            {
                running--;
                Record(result, wasSpent);
            });
        }

        world.Network.RunUntil(() => running == 0);
    }

    public void AssertAllIsSettled(Keeper at)
    {
        foreach (var (coin, values) in _confirmed)
        {
            var found = world.Find(at, coin);
            Require(found.Verdict is ClaimVerdict.Claimed or ClaimVerdict.Contradicted, $"A spent coin is {found.Verdict}. {found.Reason}");
            Require(values.Count == 1 || found.IsConflict, "A coin that was spent on two sides has one claim.");
        }

        var fresh = world.Spend(at, ClaimWorld.Coin(_coins));
        Require(fresh.Verdict == ClaimVerdict.Claimed, $"A new coin is {fresh.Verdict}. {fresh.Reason}");
    }

    /// <summary>
    /// Nobody has asked for these coins since the sides met, so the keepers must have found the contradictions themselves.
    /// </summary>
    public void AssertContradictionsWereRaised(Keeper[] witnesses)
    {
        Require(
            _spentTwice.TrueForAll(coin => witnesses.Any(keeper => keeper.Contradicted.Contains(coin))),
            "Nobody has heard of a coin that was spent on two sides.");
        _spentTwice.Clear();
    }

    private void Record(ClaimResult result, bool wasSpent)
    {
        Require(MayBeHidden || !wasSpent || result.Verdict != ClaimVerdict.Unclaimed, "A spent coin is unclaimed.");
        if (result.Verdict != ClaimVerdict.Claimed)
            return;

        var values = _confirmed.GetValueOrDefault(result.Key) ?? (_confirmed[result.Key] = []);
        if (!values.Add(result.Claims[0].Value.Span[0]) || values.Count == 1)
            return;

        Require(MayBeHidden, "Two spendings of one coin are claimed.");
        if (values.Count == 2)
            _spentTwice.Add(result.Key);
    }

    private void Require(bool holds, string violation) =>
        Assert.True(holds, $"{violation} At {world.Network.Now.Micros / 1_000_000} s, in: {describe()}");
}
