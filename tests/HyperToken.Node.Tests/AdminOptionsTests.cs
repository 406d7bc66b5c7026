using System.CommandLine;
using HyperToken.Node.Peer;

namespace HyperToken.Node.Tests;

public sealed class AdminOptionsTests
{
    [Fact]
    public void A_peer_should_take_the_default_address_for_an_option_without_one()
    {
        var options = new NetworkOptions("", "127.0.0.1:0", defaultLogLevel: "off");
        var command = new Command("peer");
        options.AddTo(command);

        var settings = options.Read(command.Parse("--admin --json"), () => "");

        Assert.Equal("127.0.0.1:9100", $"{settings.Admin!.Listen}");
    }
}
