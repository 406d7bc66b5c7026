namespace HyperToken.Relay.Tests.Protocol;

public class SignallingTests : ProtocolTests
{
    public static TheoryData<string> Signals => new(
        """{"type":"webrtc-offer","offer":{"type":"offer","sdp":"v=0\r\n"}}""",
        """{"type":"webrtc-answer","answer":{"type":"answer","sdp":"v=0\r\n"}}""",
        """{"type":"webrtc-ice-candidate","candidate":{"candidate":"candidate:1 1 udp 1 127.0.0.1 9 typ host","sdpMid":"0","sdpMLineIndex":0,"usernameFragment":"a"}}""");

    [Theory]
    [MemberData(nameof(Signals))]
    public async Task Signals_reach_the_peer_they_are_for(string signal)
    {
        var clients = await Relay.ConnectManyAsync(3);

        await clients[0].SendAsync($$"""{"type":"p2p","targetPeerId":"{{clients[1].Id}}","payload":{{signal}}}""");

        Assert.Equal(
            $$"""{"type":"p2p","targetPeerId":"{{clients[1].Id}}","payload":{{signal}},"fromPeerId":"{{clients[0].Id}}"}""",
            await clients[1].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Theory]
    [MemberData(nameof(Signals))]
    public async Task Signals_for_nobody_are_dropped(string signal)
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync($$"""{"type":"p2p","payload":{{signal}}}""");

        await clients[0].AssertNothingMoreSentToAsync(clients);
    }
}
