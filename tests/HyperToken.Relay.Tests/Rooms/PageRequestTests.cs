using System.Diagnostics;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>The module that the relay serves runs in Node.js, and asks server code on another node.</summary>
public sealed class PageRequestTests
{
    private const string Page = """
        const [relay, server, memberList] = process.argv.slice(1);
        const source = await (await fetch(`http://${relay}/hypertoken.js`)).text();
        const { HyperToken } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
        const client = new HyperToken(`ws://${relay}`, { room: 'GAME-2345', memberList: memberList === 'True' });
        await client.ready;

        const ask = (type, payload, timeout = 120_000) => client.request(server, type, payload, { timeout })
            .then(answer => JSON.stringify(answer), error => `${error.code}: ${error.message.replace(server, 'SERVER')}`);
        client.state.round = 3;
        console.log(await ask('bid', 7));
        console.log((await Promise.all([1, 2, 3].map(number => ask('echo', number)))).join());
        console.log((await ask('echo', 'x'.repeat(1_000_000))).length);
        for (const type of ['echo', 'unknown', 'refuse', 'crash', 'oversized'])
            console.log(await ask(type));

        console.log(await ask('hang', null, 50));
        console.log(await ask('echo', 'behind the slow one', 50));
        const next = ask('echo', 'next');
        console.log('waiting');
        console.log(await next);
        if (memberList === 'True')
            console.log(await ask('leave'));
        else
            console.log(await askStranger());

        async function askStranger() {
            const stranger = new HyperToken(`ws://${relay}`, { room: 'GAME-2345', memberList: false });
            await stranger.ready;
            return client.request(stranger.id, 'echo', 1, { timeout: 120_000 }).catch(error => error.code).finally(() => stranger.close());
        }

        client.close();
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_page_should_get_the_answer_or_learn_why_there_is_none(bool hasMemberList)
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var node = await NetworkPeer.StartAsync($"{TestRelay.Open}\n{RecordedLog.Config}");
        var log = RecordedLog.Start(node.System);
        await node.Peer.JoinAsync(await node.Peer.IntroduceAsync(relay.Peer.Contact.Address));
        var late = new TaskCompletionSource<object?>();
        await using var room = await node.Peer.JoinRoomAsync("GAME-2345", new RoomOptions
        {
            Answers =
            {
                ["bid"] = async request => new { HighestBid = request.Payload.GetInt32(), Round = request.Room.Get<int>("round") },
                ["echo"] = async request => request.Payload,
                ["refuse"] = _ => throw new RequestException("The \"auction\" is over."),
                ["crash"] = _ => throw new InvalidOperationException("The password is wrong."),
                ["oversized"] = async _ => new string('x', 6 << 20),
                ["hang"] = _ => late.Task,
                ["leave"] = async request =>
                {
                    await request.Room.DisposeAsync();
                    return "too late";
                },
            },
        });
        await using var witness = await relay.Peer.JoinRoomAsync("GAME-2345");
        await Poll.UntilAsync(() => witness.MemberCount == 2, "the page's relay knows the server");

        List<string> lines = [];
        await foreach (var line in RunPageAsync($"{relay.Endpoint}", room.Id, $"{hasMemberList}"))
        {
            if (line == "waiting")
                late.SetResult("late");
            else
                lines.Add(line);
        }

        string[] expected =
        [
            """{"highestBid":7,"round":3}""",
            "1,2,3",
            "1000002",
            "null",
            "no-handler: The server has no handler for this type of request.",
            "failed: The \"auction\" is over.",
            "failed: The server's handler has failed.",
            "failed: The server's handler has failed.",
            "timeout: SERVER has not answered in time.",
            "timeout: SERVER has not answered in time.",
            "\"next\"",
            hasMemberList ? "undefined: SERVER has left." : "no-handler",
        ];
        Assert.Equal(expected, lines);
        await log.WaitForTextAsync("has failed at a page's request 'crash'");
    }

    private static async IAsyncEnumerable<string> RunPageAsync(params string[] arguments)
    {
        using var deadline = new CancellationTokenSource(Poll.Timeout);
        using var page = Process.Start(
            new ProcessStartInfo("node", ["--input-type=module", "-e", Page, "--", .. arguments]) { RedirectStandardOutput = true })!;
        try
        {
            while (await page.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
                yield return line;
        }
        finally
        {
            page.Kill();
        }
    }
}
