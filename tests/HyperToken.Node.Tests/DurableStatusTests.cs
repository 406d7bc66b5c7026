using System.Text.Json;
using System.Text.RegularExpressions;
using HyperToken.Node.Status;

namespace HyperToken.Node.Tests;

/// <summary>The durable topics in <c>status</c>.</summary>
public sealed class DurableStatusTests
{
    [Fact]
    public void Status_should_show_a_row_for_each_durable_topic_and_its_notes()
    {
        var lines = StatusText.Of(JsonElement.Parse("""
            {"nodes":[],"missing":[],"durableTopics":[
              {"topic":"invoices","state":"broadcast","notDeclaredBy":["c\u001b"]},
              {"topic":"orders","state":"durable","replicas":["akka.tcp://shop@a:1","b"],"bytes":7,"keepBytes":9,"unconfirmed":5,
               "oldestUnconfirmedMs":180000,"missingCopies":2}]}
            """)).Select(line => Regex.Replace(line, " +", " ")).ToArray();

        Assert.Equal("durable topic state replicas size of unconfirmed oldest missing copies", lines[^5]);
        Assert.Equal("invoices broadcast – – – – – –", lines[^4]);
        Assert.Equal("orders durable shop@a:1, b 7 B 9 B 5 3 min 2", lines[^3]);
        Assert.Matches(@"^durable topic invoices: It is missing from hypertoken.topics.durable on c[^\e]+$", lines[^1]);
    }
}
