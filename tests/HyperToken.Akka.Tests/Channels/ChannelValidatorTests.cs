using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Tests.Channels;

/// <summary>A channel's validator, and the peer's own beside it.</summary>
public sealed class ChannelValidatorTests() : LiveTestKit("hypertoken.broadcast.validation.timeout = 1 m")
{
    [Fact]
    public async Task Verdicts_and_mutes_should_stay_in_their_channel()
    {
        var peers = await StartNetworkAsync(2);
        var strict = await peers[1].JoinChannelAsync("poker", (_, _) => new(MessageVerdict.Reject("It is no move.")));
        var lenient = await peers[1].JoinChannelAsync("chess", (_, _) => new(MessageVerdict.Accept));
        var poker = await peers[0].JoinChannelAsync("poker");
        var chess = await peers[0].JoinChannelAsync("chess");
        var forAll = peers[1].ReadAsync<int>("move");
        var rejected = strict.ReadAsync<int>("move").CountAsync().AsTask();

        await AwaitAssertAsync(
            async () =>
            {
                await Task.WhenAll(Enumerable.Range(0, 50).Select(number => poker.BroadcastAsync("move", number)));
                Assert.Equal(1, (await peers[1].InspectAsync()).Counters.Mutes);
            },
            WaitTimeout);
        await chess.BroadcastAsync("move", 1);
        await peers[0].BroadcastAsync("move", 2);

        Assert.Equal(1, await lenient.NextAsync<int>("move"));
        Assert.Equal(2, (await forAll.FirstAsync().AsTask().WaitAsync(WaitTimeout)).Message);
        await strict.LeaveAsync();
        Assert.Equal(0, await rejected.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task The_peers_validator_should_see_nothing_of_a_channel()
    {
        var strict = await Extension.StartPeerAsync(
            new PeerOptions { Id = PeerId.Derive(3, 1), Validator = (_, _) => new(MessageVerdict.Reject("It is no coin.")) });
        var other = (await StartNetworkAsync(1))[0];
        await strict.JoinAsync(other.Contact);
        var table = await new[] { strict, other }.JoinAllAsync("poker");
        table[0].Answer<string, string>("state", (_, _) => "the state");

        await table[0].BroadcastAsync("move", 1);
        await table[1].BroadcastAsync("move", 2);

        Assert.Equal(1, await table[1].NextAsync<int>("move"));
        Assert.Equal(2, await table[0].NextAsync<int>("move"));
        Assert.Equal("the state", await table[1].AskAsync<string>("state", ""));
    }

    [Fact]
    public async Task A_channels_validator_should_judge_own_broadcasts_and_requests()
    {
        var peers = await StartNetworkAsync(2);
        var strict = await peers[0].JoinChannelAsync("poker", (_, _) => new(MessageVerdict.Reject("It is no move.")));
        var other = await peers[1].JoinChannelAsync("poker");
        strict.Answer<string, string>("state", (_, _) => "the state");

        var own = await Assert.ThrowsAsync<BroadcastRejectedException>(() => strict.BroadcastAsync("move", 1));
        var asked = await Assert.ThrowsAsync<RequestException>(() => other.AskAsync<string>(peers[0].Id, "state", ""));

        Assert.Equal("It is no move.", own.Reason);
        Assert.Equal(RequestFailure.Rejected, asked.Failure);
    }

    [Fact]
    public async Task Five_publishers_of_one_payload_should_cause_one_delivery()
    {
        var peers = await StartNetworkAsync(6);
        var reader = await peers[0].JoinChannelAsync("poker", (message, _) => new(MessageVerdict.AcceptOnce(message.Payload.Span)));
        var publishers = await peers[1..].JoinAllAsync("poker");

        await Task.WhenAll(publishers.Select(channel => channel.BroadcastAsync("deal", "the same cards")));
        await AwaitAssertAsync(async () => Assert.Equal(4, (await peers[0].InspectAsync()).Counters.ContentRepeats), WaitTimeout);
        await publishers[0].BroadcastAsync("deal", "other cards");

        Assert.Equal(["the same cards", "other cards"], await reader.TakeAsync<string>("deal", 2));
    }
}
