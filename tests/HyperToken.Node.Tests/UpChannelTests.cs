using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;

namespace HyperToken.Node.Tests;

[Collection("networks")]
public sealed class UpChannelTests
{
    [Fact]
    public async Task Lines_should_go_to_the_members_of_the_current_channel_and_then_to_all_peers_again()
    {
        var (exitCode, events) = await Run.OfAsync(
            12, "/join table 7 5", "/channel table 7", "first", "/leave table 7 2", "second", "/channel", "third");

        var lines = events.OfType<BroadcastEvent>().ToArray();
        Assert.Equal(
            [("table 7", 4, 4), ("table 7", 2, 2), (null, 11, 11)], lines.Select(line => (line.Channel, line.Delivered, line.Expected)));
        Assert.Contains("to 4 of 4 members of 'table 7', 1.00 copies a member", lines[0].ToLines().Single());
        Assert.Equal(0, exitCode);
    }

    [Fact]
    public async Task A_line_for_a_channel_without_members_should_not_go_to_everybody()
    {
        var (exitCode, events) = await Run.OfAsync(3, "/channel poker", "my cards");

        Assert.Empty(events.OfType<BroadcastEvent>());
        Assert.Contains("a line was not broadcast", events.OfType<ErrorEvent>().Last().Message);
        Assert.Equal(1, exitCode);
    }
}
