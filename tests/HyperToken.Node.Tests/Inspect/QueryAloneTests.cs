using HyperToken.Node.Inspect;

namespace HyperToken.Node.Tests.Inspect;

public sealed class QueryAloneTests
{
    [Theory]
    [InlineData("cluster", null, "127.0.0.1:9100", "cluster")]
    [InlineData("cluster", "peer", "cluster", "peer")]
    [InlineData("relay", null, "relay", null)]
    [InlineData("north", null, "north", null)]
    public async Task A_query_alone_should_go_to_the_default_address_unless_a_host_has_its_name(
        string first, string? second, string url, string? query) =>
        Assert.Equal(
            (url, query), await AdminRequestSettings.ResolveUrlAndQueryAsync(first, second, name => Task.FromResult(name == "relay")));
}
