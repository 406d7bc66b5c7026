using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using static HyperToken.Overlay.Claims.ClaimVerdict;
using static HyperToken.Overlay.Tests.Claims.ClaimWorld;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>The effect of a ban on claims, records and alarms. Alice and Bob are authors whose claims other peers bring.</summary>
public sealed class BannedAuthorTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ClaimWorld _world = new();

    [Fact]
    public void Keepers_should_refuse_a_banned_author_until_the_ban_ends_and_keep_what_they_have()
    {
        var keepers = _world.Start(3);
        _world.Spend(keepers[0], Coin(1));
        _world.Put(keepers[0], "status", 1);
        Array.ForEach(keepers, keeper => Ban(keeper, Make.Alice.Id, Minute));

        ClaimResult[] refused = [_world.Spend(keepers[0], Coin(2)), _world.Put(keepers[0], "status", 2)];

        Assert.All(refused, result => Assert.Equal(
            (Undecided, ClaimOutcome.Rejected, 0, 0), (result.Verdict, result.Refusal, result.Keepers, result.SilentKeepers)));
        Assert.Equal(Claimed, _world.Find(keepers[1], Coin(1)).Verdict);
        Assert.Equal((Claimed, 1), _world.Get(keepers[1], "status"));
        Assert.Equal(Claimed, _world.Spend(keepers[0], [_world.Sign(Coin(3), author: Make.Bob)])[0].Verdict);

        _world.Network.RunFor(Minute);
        Assert.Equal(Claimed, _world.Spend(keepers[0], Coin(2)).Verdict);
    }

    /// <summary>Otherwise a ban would let its author spend a coin again once the keepers have changed.</summary>
    [Fact]
    public void A_keeper_should_take_over_the_stored_claims_of_an_author_that_it_has_banned()
    {
        var first = _world.Start(1)[0];
        _world.Spend(first, Coin(1));
        _world.Put(first, "status", 1);
        var successor = _world.Add();
        Ban(successor, Make.Alice.Id, Month);

        successor.Join(first);
        _world.Network.RunUntilSettled(() => successor.IsReady);
        first.Leave();
        _world.Network.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(Claimed, _world.Find(successor, Coin(1)).Verdict);
        Assert.Equal((Claimed, 1), _world.Get(successor, "status"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_banned_author_should_raise_an_alarm_only_about_the_claim_of_somebody_else(bool isAboutBob)
    {
        var keepers = _world.Start(5);
        Ban(keepers[0], Make.Alice.Id, Month);

        _world.Spend(keepers[1], [_world.Sign(Coin(1), author: isAboutBob ? Make.Bob : Make.Alice)]);
        _world.Spend(keepers[1], Coin(1), value: 2);
        _world.Network.RunFor(3 * Minute);

        Assert.Equal(Contradicted, _world.Find(keepers[0], Coin(1)).Verdict);
        Assert.Equal(isAboutBob, keepers[0].Contradicted.Contains(Coin(1)));
        Assert.All(keepers[1..], keeper => Assert.Contains(Coin(1), keeper.Contradicted));
    }

    [Fact]
    public void An_alarm_that_a_banned_peer_broadcasts_should_reach_only_the_others()
    {
        var keepers = _world.Start(5);
        Ban(keepers[0], keepers[4].Node.Id, Month);
        _world.Network.RunFor(Minute);

        // Keepers with no room store neither claim, so only the broadcast can tell of them.
        foreach (var keeper in keepers)
            keeper.Disk!.FreeBytes = 0;

        var alarm = ConflictCodec.Write([_world.Sign(Coin(1)), _world.Sign(Coin(1), author: Make.Bob)]);
        keepers[4].Node.Do(peer => peer.Broadcast(ClaimConflict.MessageType, alarm, _world.Network.Now));
        _world.Network.RunFor(Minute);

        Assert.Contains(keepers[0].Node.Delivered, message => message.Type == ClaimConflict.MessageType);
        Assert.Empty(keepers[0].Contradicted);
        Assert.All(keepers[1..4], keeper => Assert.Contains(Coin(1), keeper.Contradicted));
    }

    private void Ban(Keeper at, PeerId banned, TimeSpan duration)
    {
        var now = _world.Network.Now;
        at.Node.Do(peer => peer.Handle(new HostCommand.UseBans(BanList.Empty.With(banned, now + duration, now)!), now));
    }
}
