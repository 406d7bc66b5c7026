using System.Net;
using HyperToken.Overlay.Reachability;

namespace HyperToken.Overlay.Tests.Reachability;

/// <summary>A peer listens at 192.168.1.2 while the addresses of its machine change.</summary>
public sealed class OwnAddressTests
{
    private const string First = "ws://192.168.1.2:4100/overlay";

    [Theory]
    [InlineData("192.168.1.2", "192.168.1.7")]
    [InlineData("192.168.1.2", "", "192.168.1.7")]
    [InlineData("192.168.1.2", "192.168.1.2 192.168.1.7", "192.168.1.7")]
    [InlineData("172.17.0.1 192.168.1.2", "172.17.0.1", "172.17.0.1 169.254.3.4 fe80::1", "172.17.0.1 192.168.1.7")]
    public void It_should_take_the_address_that_has_replaced_its_own(params string[] steps) =>
        Assert.Equal("ws://192.168.1.7:4100/overlay", After(steps, local: First));

    [Theory]
    [InlineData("192.168.1.2", "192.168.1.2 10.8.0.5")]
    [InlineData("192.168.1.2", "", "192.168.1.2")]
    [InlineData("172.17.0.1 192.168.1.2", "172.17.0.1")]
    public void It_should_keep_its_address_unless_a_new_one_replaces_it(params string[] steps) =>
        Assert.Equal(First, After(steps, local: First));

    [Fact]
    public void It_should_keep_an_address_that_the_operator_has_chosen() =>
        Assert.Equal(First, After(["192.168.1.2", "192.168.1.7"], local: null));

    private static string After(string[] steps, string? local)
    {
        var address = new OwnAddress(First, local);
        foreach (var step in steps)
        {
            var ips = step.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse);
            address.Follow(new Machine([.. ips.Select(ip => (ip, new IPNetwork(ip, prefixLength: 24)))]));
        }

        return address.Current;
    }
}
