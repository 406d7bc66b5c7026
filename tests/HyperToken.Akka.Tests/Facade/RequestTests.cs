using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Tests.Facade;

/// <summary>One peer asks, and a handler or an actor of another answers.</summary>
public sealed class RequestTests() : LiveTestKit("hypertoken.route.timeout = 2 s")
{
    [Fact]
    public async Task A_handler_should_get_the_request_and_its_asker()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<GetHand, Hand>("hand", (request, from) => new Hand(request.Seat, from));

        Assert.Equal(new Hand(7, peers[0].Id), await peers[0].AskAsync<Hand>(peers[1].Id, "hand", new GetHand(7)));
    }

    [Fact]
    public async Task An_actor_should_answer_its_sender_or_refuse()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<GetHand>("hand", TestActor);

        var first = peers[0].AskAsync<Hand>(peers[1].Id, "hand", new GetHand(7));
        var request = await ExpectMsgAsync<Received<GetHand>>();
        LastSender.Tell(new Hand(request.Message.Seat, request.From));
        Assert.Equal(new Hand(7, peers[0].Id), await first);

        var second = FailureOf(peers[0].AskAsync<Hand>(peers[1].Id, "hand", new GetHand(99)));
        await ExpectMsgAsync<Received<GetHand>>();
        LastSender.Tell(new Status.Failure(new RequestException("No such seat.")));
        Assert.EndsWith("No such seat.", (await second).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_actor_that_has_stopped_should_count_as_no_handler()
    {
        var peers = await StartNetworkAsync(2);
        var probe = CreateTestProbe();
        peers[1].Answer<string>("hand", probe);

        Sys.Stop(probe);

        await AwaitAssertAsync(() => Assert.Null(peers[1].Requests.Handlers.Find("hand")), WaitTimeout);
        Assert.Equal(RequestFailure.NoHandler, (await FailureOf(peers[0].AskAsync<string>(peers[1].Id, "hand", ""))).Failure);
    }

    [Fact]
    public async Task No_route_no_handler_and_a_time_out_should_differ()
    {
        var peers = await StartNetworkAsync(2);
        var handlerStop = new TaskCompletionSource();
        peers[1].Answer<string, string>("slow", async (_, _, stop) =>
        {
            await using var ended = stop.Register(handlerStop.SetResult);
            return await new TaskCompletionSource<string>().Task;
        });

        var noRoute = FailureOf(peers[0].AskAsync<string>(PeerId.Derive(9, 9), "slow", ""));
        var noHandler = FailureOf(peers[0].AskAsync<string>(peers[1].Id, "other", ""));
        var timedOut = FailureOf(peers[0].AskAsync<string>(peers[1].Id, "slow", "", TimeSpan.FromMilliseconds(200)));

        Assert.Equal(
            [RequestFailure.NoRoute, RequestFailure.NoHandler, RequestFailure.TimedOut],
            (await Task.WhenAll(noRoute, noHandler, timedOut)).Select(each => each.Failure));
        await handlerStop.Task.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task Only_a_refusal_should_show_its_message_to_the_asker()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<string, string>("refuse", (_, _) => throw new RequestException("Not your\nturn."));
        peers[1].Answer<string, string>("crash", (_, _) => throw new InvalidOperationException("password=secret"));
        peers[1].Answer<string, string>("pass on", (_, _, stop) => peers[1].AskAsync<string>(peers[0].Id, "secret", "", stop: stop));

        Assert.EndsWith("Not your turn.", (await AskAsync("refuse")).Message, StringComparison.Ordinal);
        await EventFilter.Warning(contains: "has failed on a request").ExpectAsync(2, async () =>
        {
            foreach (var failure in (RequestException[])[await AskAsync("crash"), await AskAsync("pass on")])
            {
                Assert.Equal(RequestFailure.Failed, failure.Failure);
                Assert.DoesNotContain("secret", failure.Message, StringComparison.Ordinal);
            }
        });

        Task<RequestException> AskAsync(string type) => FailureOf(peers[0].AskAsync<string>(peers[1].Id, type, ""));
    }

    [Fact]
    public async Task A_request_or_an_answer_of_another_type_should_fail()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<int, string>("name", (number, _) => $"number {number}");

        Assert.Equal(RequestFailure.Failed, (await FailureOf(peers[0].AskAsync<string>(peers[1].Id, "name", "seven"))).Failure);
        Assert.Equal(RequestFailure.Failed, (await FailureOf(peers[0].AskAsync<Hand>(peers[1].Id, "name", 7))).Failure);
    }

    [Fact]
    public async Task A_cancelled_request_should_end_at_once()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<string>("hand", TestActor);
        using var stop = new CancellationTokenSource();

        var asking = peers[0].AskAsync<string>(peers[1].Id, "hand", "", TimeSpan.FromHours(1), stop.Token);
        await ExpectMsgAsync<Received<string>>();
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking.WaitAsync(WaitTimeout));
        LastSender.Tell("too late");
    }

    [Theory]
    [InlineData(10_000, 100)]
    [InlineData(300, 100_000)]
    public async Task Many_requests_at_once_should_wait_their_turn(int count, int bytes)
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<byte[], byte[]>("echo", (request, _) => request);

        var requests = Enumerable.Range(0, count).Select(byte[] (number) => [.. BitConverter.GetBytes(number), .. new byte[bytes]]);
        var answers = await Task.WhenAll(requests.Select(each => peers[0].AskAsync<byte[]>(peers[1].Id, "echo", each, WaitTimeout * 4)));

        Assert.Equal(Enumerable.Range(0, count), answers.Select(answer => BitConverter.ToInt32(answer)));
    }

    [Fact]
    public async Task An_answer_that_is_too_long_should_fail_instead_of_timing_out()
    {
        var peers = await StartNetworkAsync(2, hoconOfFirst: "hypertoken.broadcast.max-payload = 1 KiB");
        Array.ForEach(peers, peer => peer.Answer<string, byte[]>("much", (_, _) => new byte[2_000]));

        foreach (var (asker, target) in new[] { (peers[0], peers[1]), (peers[1], peers[0]) })
        {
            var failure = await FailureOf(asker.AskAsync<byte[]>(target.Id, "much", ""));
            Assert.Contains("max-payload", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_validator_should_judge_requests_but_not_the_answers_to_its_peer()
    {
        var plain = await StartPeerAsync(0);
        var strict = await Extension.StartPeerAsync(new() { Validator = (_, _) => new(MessageVerdict.Reject("no")) });
        await strict.JoinAsync(plain.Contact);
        Array.ForEach([plain, strict], peer => peer.Answer<string, string>("ping", (_, _) => "pong"));

        Assert.Equal("pong", await strict.AskAsync<string>(plain.Id, "ping", ""));
        Assert.Equal(RequestFailure.Rejected, (await FailureOf(plain.AskAsync<string>(strict.Id, "ping", ""))).Failure);
    }

    [Fact]
    public async Task A_peer_that_leaves_should_first_send_the_answers_of_its_running_handlers()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<string>("hand", TestActor);
        var asking = peers[0].AskAsync<string>(peers[1].Id, "hand", "");
        await ExpectMsgAsync<Received<string>>();

        var leaving = peers[1].LeaveAsync();
        Assert.Equal(RequestFailure.NoHandler, (await FailureOf(peers[0].AskAsync<string>(peers[1].Id, "hand", ""))).Failure);
        LastSender.Tell("my last word");

        Assert.Equal("my last word", await asking);
        await leaving;
    }

    [Fact]
    public async Task A_request_should_fail_when_its_own_peer_stops()
    {
        var peers = await StartNetworkAsync(2);
        peers[1].Answer<string>("hand", TestActor);
        var asking = peers[0].AskAsync<string>(peers[1].Id, "hand", "", TimeSpan.FromHours(1));
        await ExpectMsgAsync<Received<string>>();

        await peers[0].KillAsync();

        await Assert.ThrowsAsync<PeerUnavailableException>(() => asking.WaitAsync(WaitTimeout));
        await Assert.ThrowsAsync<PeerUnavailableException>(() => peers[0].AskAsync<string>(peers[1].Id, "hand", ""));
        LastSender.Tell("too late");
    }

    [Fact]
    public async Task A_type_should_have_one_handler_at_a_time()
    {
        var peers = await StartNetworkAsync(2);
        var first = peers[1].Answer<string, int>("who", (_, _) => 1);
        Assert.Throws<InvalidOperationException>(() => peers[1].Answer<string, int>("who", (_, _) => 2));

        first.Dispose();
        peers[1].Answer<string, int>("who", (_, _) => 2);
        first.Dispose();

        Assert.Equal(2, await peers[0].AskAsync<int>(peers[1].Id, "who", ""));
    }

    private static Task<RequestException> FailureOf(Task asking) => Assert.ThrowsAsync<RequestException>(() => asking);

    public sealed record GetHand(int Seat);

    public sealed record Hand(int Seat, PeerId Owner);
}
