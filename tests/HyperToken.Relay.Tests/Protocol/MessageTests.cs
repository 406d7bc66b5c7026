namespace HyperToken.Relay.Tests.Protocol;

public class MessageTests : ProtocolTests
{
    [Fact]
    public async Task A_broadcast_reaches_everybody_else_once_and_names_its_sender()
    {
        var clients = await Relay.ConnectManyAsync(3);

        await clients[0].SendAsync("""{"type":"chat","payload":{"text":"hello"}}""");

        var heard = $$"""{"type":"chat","payload":{"text":"hello"},"fromPeerId":"{{clients[0].Id}}"}""";
        Assert.Equal(heard, await clients[1].NextAsync());
        Assert.Equal(heard, await clients[2].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Theory]
    [InlineData("p2p")]
    [InlineData("chat")]
    public async Task A_message_with_a_target_reaches_the_target_alone(string type)
    {
        var clients = await Relay.ConnectManyAsync(3);

        await clients[0].SendAsync($$"""{"type":"{{type}}","targetPeerId":"{{clients[1].Id}}","payload":[1]}""");

        Assert.Equal(
            $$"""{"type":"{{type}}","targetPeerId":"{{clients[1].Id}}","payload":[1],"fromPeerId":"{{clients[0].Id}}"}""",
            await clients[1].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Fact]
    public async Task A_client_can_send_to_itself()
    {
        var client = await Relay.ConnectAsync();

        await client.SendAsync($$"""{"type":"p2p","targetPeerId":"{{client.Id}}","payload":1}""");

        Assert.Equal(
            $$"""{"type":"p2p","targetPeerId":"{{client.Id}}","payload":1,"fromPeerId":"{{client.Id}}"}""", await client.NextAsync());
    }

    [Fact]
    public async Task A_message_for_somebody_who_is_not_there_reaches_nobody()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync("""{"type":"p2p","targetPeerId":"peer-unknown","payload":{}}""");

        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Theory]
    [InlineData("\"\"")]
    [InlineData("null")]
    [InlineData("0")]
    [InlineData("false")]
    public async Task A_message_with_an_empty_target_is_a_broadcast(string target)
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync($$"""{"type":"chat","targetPeerId":{{target}}}""");

        Assert.Equal($$"""{"type":"chat","targetPeerId":{{target}},"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task Nobody_can_speak_in_the_name_of_another()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync($$"""{"fromPeerId":"{{clients[1].Id}}","type":"chat"}""");

        Assert.Equal($$"""{"fromPeerId":"{{clients[0].Id}}","type":"chat"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task Unknown_fields_are_forwarded_unchanged()
    {
        var clients = await Relay.ConnectManyAsync(2);
        const string fields = """{"type":"move","x":[1,2.5,-3,true,null],"payload":"grüße 🦉","nested":{"a":{"b":[{}]}},"id":"7" """;

        await clients[0].SendAsync(fields.TrimEnd() + "}");

        Assert.Equal($$"""{{fields.TrimEnd()}},"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task A_message_without_type_is_a_broadcast_too()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync("{}");

        Assert.Equal($$"""{"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task Messages_of_one_client_arrive_in_the_order_it_sent_them()
    {
        var clients = await Relay.ConnectManyAsync(2);

        for (var i = 0; i < 50; i++)
            await clients[0].SendAsync($$"""{"type":"count","n":{{i}}}""");

        for (var i = 0; i < 50; i++)
            Assert.Equal($$"""{"type":"count","n":{{i}},"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Theory]
    [InlineData("{\"type\":")]
    [InlineData("hello")]
    public async Task A_message_that_cannot_be_read_is_answered_to_its_sender_alone_who_stays_connected(string text)
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync(text);

        Assert.Matches("""^\{"cmd":"error","message":"[^"].*"\}$""", await clients[0].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }
}
