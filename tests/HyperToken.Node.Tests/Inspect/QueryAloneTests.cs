using HyperToken.Node.Inspect;

namespace HyperToken.Node.Tests.Inspect;

public sealed class QueryAloneTests
{
    [Theory]
    [InlineData("cluster", "127.0.0.1:9100", "cluster", null)]
    [InlineData("topics orders", "127.0.0.1:9100", "topics", "orders")]
    [InlineData("topics log", "127.0.0.1:9100", "topics", "log")]
    [InlineData("cluster peer", "cluster", "peer", null)]
    [InlineData("relay", "relay", null, null)]
    [InlineData("relay clients", "relay", "clients", null)]
    [InlineData("north", "north", null, null)]
    [InlineData("topics table 7", "topics", "table", "7")]
    public async Task A_query_without_an_address_should_go_to_the_default_one_unless_a_host_has_its_name(
        string line, string url, string? query, string? argument)
    {
        var words = line.Split(' ');

        var read = await AdminRequestSettings.ResolveWordsAsync(
            words[0], words.ElementAtOrDefault(1), words.ElementAtOrDefault(2), name => Task.FromResult(name == "relay"));

        Assert.Equal((url, query, argument), read);
    }

    [Theory]
    [InlineData("9100", "http://127.0.0.1:9100/")]
    [InlineData(":9101", "http://127.0.0.1:9101/")]
    [InlineData("10.0.0.5", "http://10.0.0.5/")]
    public void A_port_alone_should_mean_this_machine(string text, string endpoint) =>
        Assert.Equal(new Uri(endpoint), AdminRequestSettings.ReadEndpoint(text));
}
