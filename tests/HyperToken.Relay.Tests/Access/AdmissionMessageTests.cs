using System.Collections.Concurrent;
using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Relay.Tests.Access;

/// <summary>The original project's client may begin with a credential, which is meant only for the relay.</summary>
public sealed class AdmissionMessageTests
{
    private static readonly byte[] InJson = Encoding.UTF8.GetBytes("""{"type":"admission","credential":"hush"}""");

    private static readonly byte[] InMessagePack =
        [0, 0x82, .. Binary.Text("type"), .. Binary.Text("admission"), .. Binary.Text("credential"), .. Binary.Text("hush")];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_credential_reaches_no_client_peer_or_validator_and_gets_no_answer(bool isBinary)
    {
        var validated = new ConcurrentQueue<string?>();
        var settings = new ClientSettings
        {
            ValidatorTimeout = Poll.Timeout,
            Validator = (request, _) =>
            {
                validated.Enqueue(request.Type);
                return ValueTask.FromResult(MessageVerdict.Accept);
            },
        };
        await using var relay = await TestRelay.StartAsync(settings);
        await using var other = await TestRelay.StartAsync(seed: relay);
        var published = new ConcurrentQueue<string>();
        await other.Peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                published.Enqueue(message.Body.Type);
        });
        using var listener = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        using var newcomer = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        await listener.NextAsync();
        await newcomer.NextAsync();

        await newcomer.SendAsync(isBinary ? InMessagePack : InJson);
        await newcomer.SendAsync("""{"type":"hello"}""");

        Assert.Contains("hello", await listener.NextAsync());
        await listener.AssertNothingMoreSentToAsync(newcomer);
        await Poll.UntilAsync(() => published.Contains("hello"), "the other peer gets the greeting");
        Assert.Equal(["hello"], published);
        Assert.Equal(["hello"], validated);
    }

    [Fact]
    public async Task A_page_may_use_the_type_for_its_own_messages()
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(new ClientSettings());
        var listener = await relay.ConnectAsync();
        var page = await relay.ConnectAsync("/?hypertoken-client=2");
        await listener.NextAsync();

        await page.SendAsync("""{"type":"admission","payload":"two tickets"}""");

        Assert.Contains("two tickets", await listener.NextAsync());
    }
}
