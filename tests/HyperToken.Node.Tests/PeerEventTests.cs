using System.Text;
using HyperToken.Node.Peer;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken.Node.Tests;

public sealed class PeerEventTests
{
    [Theory]
    [InlineData("0082a474797065a463686174a77061796c6f616481a16b01", """{"type":"chat","payload":{"k":1},"fromPeerId":"peer-x"}""")]
    [InlineData("7b2274797065223a2263686174227d", """{"type":"chat"}""")]
    [InlineData("00ff", "\0\ufffd")]
    public void A_client_message_should_be_shown_as_text(string payload, string text)
    {
        var body = new EnvelopeBody(PeerId.Derive(1, 1), 1, 1, 0, "chat", Convert.FromHexString(payload), ClientId: "peer-x");
        Assert.Equal($"peer-x: {text}", Assert.Single(PeerMessageEvent.Of(body, hops: 1).ToLines()));
    }

    [Fact]
    public void A_contradiction_should_name_both_values_and_their_authors()
    {
        using var alice = KeyPair.Generate();
        using var eve = KeyPair.Generate();
        var contradictionEvent = ContradictionEvent.Of(new ClaimsContradicted(Sign(alice, "to Bob"), Sign(eve, "to Carol")));

        Assert.Equal(
            $"CONTRADICTION about {Claim.KeyOf("coin17").ShortId}: \"to Bob\" by {alice.Id.ShortId} and \"to Carol\" by {eve.Id.ShortId}",
            Assert.Single(contradictionEvent.ToLines()));
        Assert.Contains(
            $"\"claims\":[{{\"value\":\"to Bob\",\"author\":\"{alice.Id}\"}},", contradictionEvent.ToJson(), StringComparison.Ordinal);
    }

    private static Claim Sign(KeyPair author, string value) =>
        Claim.Sign(author, Claim.KeyOf("coin17"), Encoding.UTF8.GetBytes(value), DateTimeOffset.UnixEpoch.AddDays(1));
}
