using System.Text.Json;
using HyperToken.Node.Status;

namespace HyperToken.Node.Tests;

/// <summary><c>status</c> says only what is known.</summary>
public sealed class StatusTextTests
{
    [Theory]
    [InlineData("""{"peers":2,"isWhole":true,"isCounted":true""", "2 peers, in one piece")]
    [InlineData("""{"peers":9,"isWhole":true,"isCounted":true,"isSample":true""", "9 peers, of which 2 were asked and have answered")]
    [InlineData(
        """{"peers":2,"isCounted":false,"isSample":true""",
        "at least 2 peers, of which 2 were asked and have answered; the count did not finish")]
    [InlineData("""{"peers":3,"isCounted":false""", "at least 3 peers; 1 did not answer; the count did not finish")]
    [InlineData("""{"peers":2,"isCounted":true,"missing":[{"id":"12345678","name":"c"}]""", "2 peers, 1 missing")]
    [InlineData(
        """{"peers":2,"isCounted":false,"missing":[{"id":"12345678","name":"c"}]""",
        "at least 2 peers, 1 missing; the count did not finish")]
    public void The_first_line_should_say_whether_the_count_has_finished(string fields, string expected) =>
        Assert.Equal(expected, FirstLineWithTwoAnswers(fields));

    [Fact]
    public void Requests_for_the_status_should_count_as_delivered_only_for_scripts()
    {
        var network = JsonElement.Parse("""
            {"missing":[],"nodes":[{"name":"a","role":"server","version":"1","delivered":13,"payloads":13,"housekeeping":13}]}
            """);

        Assert.Matches(@" 0 B +0 +– +0 +0$", StatusText.ForTerminal(network).Last());
        Assert.Matches(@" 0 B +13 +1\.00 +0 +0 ", StatusText.Of(network).Last());
    }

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

    [Fact]
    public void Validators_and_bans_should_be_listed_and_names_should_stay_text()
    {
        var lines = StatusText.Of(JsonElement.Parse("""
            {"missing":[],"nodes":[
              {"id":"aaaaaaaa01","name":"north","role":"server","version":"1","validator":{"rejected":21,"muted":340,"undecided":3},
               "bans":[{"peer":"cccccccc03","secondsLeft":604800},{"peer":"bbbbbbbb02","secondsLeft":600}],"banCount":5},
              {"id":"bbbbbbbb02","name":"so\u001buth","role":"server","version":"1"}]}
            """));

        Assert.Equal(
            [
                "validator at  rejected  muted  undecided",
                "north               21    340          3",
                "",
                "banned    name    by     time left",
                "cccccccc  –       north     7 days",
                "bbbbbbbb  so·uth  north     10 min",
                "north has 3 more: 'hypertoken inspect bans' there shows all",
            ],
            lines.TakeLast(7));
    }

    [Fact]
    public void An_answer_without_advice_should_end_with_its_nodes()
    {
        var lines = StatusText.Of(JsonElement.Parse("""{"missing":[],"nodes":[{"id":"aa","name":"old","role":"server","version":"1"}]}"""));

        Assert.StartsWith("old ", lines.Last());
    }

    private static string FirstLineWithTwoAnswers(string fields) =>
        StatusText.Of(JsonElement.Parse($$"""{"missing":[],{{fields[1..]}},"nodes":[{"name":"a"},{"name":"b"}]}""")).First();
}
