namespace HyperToken.Tests.Channels;

/// <summary>Members that see each other and ask each other.</summary>
public sealed class ChannelRequestTests : LiveTestKit
{
    [Fact]
    public async Task A_member_should_see_the_others_and_get_the_answer_of_their_handler_for_that_channel()
    {
        var peers = await StartNetworkAsync(4);
        var poker = await peers[..3].JoinAllAsync("poker");
        var chess = await peers[..2].JoinAllAsync("chess");
        poker[1].Answer<string, string>("state", (_, from) => $"cards for {from.ShortId}");
        chess[1].Answer<string, string>("state", (_, _) => "board");
        peers[1].Answer<string, string>("state", (_, _) => "outside");

        await AwaitAssertAsync(
            async () => Assert.Equal(new[] { peers[1].Id, peers[2].Id }.Order(), (await poker[0].GetMembersAsync()).Order()), WaitTimeout);
        Assert.Equal($"cards for {peers[0].Id.ShortId}", await poker[0].AskAsync<string>(peers[1].Id, "state", ""));
        Assert.Equal("board", await chess[0].AskAsync<string>("state", ""));
        Assert.Equal("outside", await peers[0].AskAsync<string>(peers[1].Id, "state", ""));
    }

    [Fact]
    public async Task The_next_member_should_be_asked_if_one_is_silent_fails_or_has_no_readable_answer()
    {
        var table = await (await StartNetworkAsync(6)).JoinAllAsync("poker");
        table[1].Answer<string, string>("state", async (_, _, stop) => await new TaskCompletionSource<string>().Task.WaitAsync(stop));
        table[2].Answer<string, string>("state", (_, _) => throw new RequestException("It has only just joined."));
        table[3].Answer<string, string>("state", (_, _) => "no number");
        table[4].Answer<string, int>("state", (_, _) => 42);
        await AwaitAssertAsync(async () => Assert.Equal(5, (await table[0].GetMembersAsync()).Count), WaitTimeout);

        // The order of the members is random.
        var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => table[0].AskAsync<int>("state", "", WaitTimeout)));

        Assert.All(answers, answer => Assert.Equal(42, answer));
    }

    [Fact]
    public async Task A_request_should_fail_with_its_cause_if_no_member_answers()
    {
        var peers = await StartNetworkAsync(2);
        var first = await peers[0].JoinChannelAsync("poker");
        var alone = await Assert.ThrowsAsync<RequestException>(() => first.AskAsync<string>("state", "", WaitTimeout));

        var second = await peers[1].JoinChannelAsync("poker");
        var unhandled = await Assert.ThrowsAsync<RequestException>(() => second.AskAsync<string>("state", "", WaitTimeout));

        Assert.Equal((RequestFailure.NoRoute, RequestFailure.NoHandler), (alone.Failure, unhandled.Failure));
    }

    [Fact]
    public async Task A_leave_should_remove_the_channels_handlers()
    {
        var peers = await StartNetworkAsync(2);
        var table = await peers.JoinAllAsync("poker");
        table[1].Answer<string, string>("state", (_, _) => "the state");

        await table[1].LeaveAsync();

        var failure = await Assert.ThrowsAsync<RequestException>(() => table[0].AskAsync<string>(peers[1].Id, "state", ""));
        Assert.Equal(RequestFailure.NoHandler, failure.Failure);
    }
}
