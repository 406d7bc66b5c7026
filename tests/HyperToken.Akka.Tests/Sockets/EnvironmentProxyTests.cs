using System.Net;
using HyperToken.Transport.Sockets;

namespace HyperToken.Tests.Sockets;

public sealed class EnvironmentProxyTests
{
    [Theory]
    [InlineData("wss://relay.example/overlay", "http://proxy.example:3128/")]
    [InlineData("ws://relay.example/overlay", null)]
    [InlineData("wss://127.0.0.1:4100/overlay", null)]
    [InlineData("wss://[::1]:4100/overlay", null)]
    [InlineData("wss://localhost:4100/overlay", null)]
    [InlineData("wss://inside.example/overlay", null)]
    [InlineData("wss://a.inside.example/overlay", null)]
    [InlineData("wss://notinside.example/overlay", "http://proxy.example:3128/")]
    [InlineData("wss://below.corp/overlay", null)]
    [InlineData("wss://10.1.2.3/overlay", null)]
    [InlineData("wss://11.1.2.3/overlay", "http://proxy.example:3128/")]
    [InlineData("wss://192.0.2.7/overlay", null)]
    [InlineData("wss://port.example:4100/overlay", null)]
    [InlineData("wss://port.example:4101/overlay", "http://proxy.example:3128/")]
    public void Encrypted_links_should_go_through_the_proxy_except_where_NO_PROXY_says(string address, string? proxy)
    {
        var found = With(
            ("HTTPS_PROXY", "http://proxy.example:3128"), ("NO_PROXY", "inside.example, .corp,10.0.0.0/8,192.0.2.7,port.example:4100"));
        Assert.Equal(proxy, found.GetProxy(new Uri(address))?.ToString());
    }

    [Fact]
    public void A_star_should_mean_all_hosts() =>
        Assert.Null(With(("https_proxy", "http://proxy.example:3128"), ("no_proxy", "*")).GetProxy(new Uri("wss://relay.example")));

    [Fact]
    public void A_proxy_may_have_no_scheme_and_a_password()
    {
        var found = With(("ALL_PROXY", "me:p%40ss@proxy.example:3128"));
        var proxy = found.GetProxy(new Uri("wss://relay.example"))!;
        Assert.Equal(("proxy.example", 3128), (proxy.Host, proxy.Port));
        Assert.Equal("p@ss", ((NetworkCredential)found.Credentials!).Password);
    }

    [Fact]
    public void Without_variables_there_should_be_no_proxy() => Assert.Null(With().GetProxy(new Uri("wss://relay.example")));

    private static EnvironmentProxy With(params (string Name, string Value)[] variables) =>
        new(name => variables.FirstOrDefault(variable => variable.Name == name).Value);
}
