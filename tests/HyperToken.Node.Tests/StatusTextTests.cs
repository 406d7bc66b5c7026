using System.Text.Json;
using HyperToken.Node.Status;

namespace HyperToken.Node.Tests;

/// <summary><c>status</c> says only what is known.</summary>
public sealed class StatusTextTests
{
    [Fact]
    public void A_topic_without_a_subscriber_should_be_named_with_the_doubt_that_remains()
    {
        var lines = StatusText.Of(JsonElement.Parse("""
            {"nodes":[],"missing":[],"withoutSubscriber":[
              {"topic":"Orders","publishers":["a","b"],"similar":"orders","isCertain":true},
              {"topic":"bils","publishers":["a"],"similar":"bills","isCertain":false}]}
            """)).ToArray();

        Assert.Equal("no subscriber: 'Orders' is published to by a, b. Did you mean 'orders'?", lines[^2]);
        Assert.Equal(
            "perhaps no subscriber: 'bils' is published to by a, and not all subscribers are known. Did you mean 'bills'?", lines[^1]);
    }
}
