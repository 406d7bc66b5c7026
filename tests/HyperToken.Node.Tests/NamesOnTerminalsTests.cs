using System.Text.Json;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Node.Status;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Tests;

public sealed class NamesOnTerminalsTests
{
    private static readonly PeerId North = PeerId.Derive(1, 1);
    private static readonly PeerId South = PeerId.Derive(1, 2);

    [Fact]
    public async Task Lines_should_wait_for_a_name_and_keep_their_order()
    {
        using var output = new CapturedText();
        var name = new TaskCompletionSource<string?>();
        var lines = new NamedLines(
            origin => origin == North ? name.Task : Task.FromResult<string?>(null), new EventWriter(output, isJson: false), Poll.Timeout);

        lines.Add(North, Line(North, "first"));
        lines.Add(South, Line(South, "second"));
        name.SetResult("north\e");
        await lines.Printed;

        Assert.Equal($"{North.ShortId} (north·): first\n{South.ShortId}: second\n", output.ToString());
    }

    [Fact]
    public async Task A_silent_publisher_should_be_asked_once_and_hold_up_no_line()
    {
        using var output = new CapturedText();
        var requests = 0;
        var lines = new NamedLines(AskInVain, new EventWriter(output, isJson: false), maxWait: TimeSpan.Zero);

        lines.Add(North, Line(North, "first"));
        lines.Add(North, Line(North, "second"));
        await lines.Printed;

        Assert.Equal((1, $"{North.ShortId}: first\n{North.ShortId}: second\n"), (requests, output.ToString()));

        Task<string?> AskInVain(PeerId _)
        {
            requests++;
            return new TaskCompletionSource<string?>().Task;
        }
    }

    [Fact]
    public async Task Publishers_without_names_should_leave_room_for_one_with_a_name()
    {
        using var output = new CapturedText();
        var lines = new NamedLines(
            origin => Task.FromResult(origin == North ? "north" : null), new EventWriter(output, isJson: false), Poll.Timeout);
        for (var number = 0UL; number < 2000; number++)
            lines.Expect(PeerId.Derive(2, number));

        lines.Add(North, Line(North, "hello"));
        await lines.Printed;

        Assert.Equal($"{North.ShortId} (north): hello\n", output.ToString());
    }

    [Fact]
    public async Task A_peer_should_tell_another_its_name()
    {
        using var system = ActorSystem.Create("network", LongTimeouts.Queries);
        var north = await system.HyperToken().StartPeerAsync();
        var south = await system.HyperToken().StartPeerAsync();
        await north.JoinAsync();
        await south.JoinAsync(north.Contact);
        await NetworkStatus.StartAsync(north, "north");
        var status = await NetworkStatus.StartAsync(south, "south");

        Assert.Equal("north", await status.AskNameAsync(north.Id, Poll.Timeout));
    }

    [Theory]
    [InlineData(true, "slowest path: 0123abcd (north) > 4567cdef")]
    [InlineData(false, "slowest path: north > 4567cdef")]
    public void A_trace_should_show_ids_beside_names_only_on_a_terminal(bool isTerminal, string path)
    {
        var trace = JsonElement.Parse("""
            {"peers":2,"slowestPath":["0123abcd00000000","4567cdef00000000"],"hops":[
              {"id":"0123abcd00000000","name":"north","via":"origin","ms":0},
              {"id":"4567cdef00000000","name":"4567cdef","parent":"0123abcd00000000","via":"silent"}]}
            """);

        Assert.Contains(path, TraceVerb.Format(trace, showsIds: isTerminal));
    }

    private static PeerMessageEvent Line(PeerId from, string text) => new($"{from}", "line", text, Hops: 1, IsDirect: false);
}
