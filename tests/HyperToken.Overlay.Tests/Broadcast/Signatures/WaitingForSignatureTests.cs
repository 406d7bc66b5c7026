using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Signatures;

/// <summary>
/// A message is never held back for batching while nothing is in flight, however many came before. No time passes in these tests.
/// </summary>
public sealed class WaitingForSignatureTests : IDisposable
{
    private const int Messages = 3 * MessageSigner.Burst;
    private readonly SignedPeer _alice = new("alice");
    private readonly SignedPeer _bob = new("bob");

    public WaitingForSignatureTests() => _alice.Meet(_bob.Contact, Instant.Zero);

    public void Dispose() => Array.ForEach([_alice, _bob], peer => peer.Dispose());

    [Fact]
    public void Each_broadcast_should_leave_at_once()
    {
        for (var i = 0; i < Messages; i++)
            _alice.Peer.Broadcast("line", default, Instant.Zero);

        Assert.Equal(Messages, _alice.TakePayloads().Count);
    }

    [Fact]
    public void Messages_for_one_peer_should_leave_when_those_before_them_have_arrived()
    {
        for (var i = 0; i < Messages; i++)
            _alice.Peer.Send(_bob.Contact.Id, "note", default, Instant.Zero);

        while (_alice.Carry<RouteFrame>(_bob, Instant.Zero).Count > 0)
            _bob.Carry<RouteResultFrame>(_alice, Instant.Zero);

        Assert.Equal(Messages, _bob.Host.Delivered.Count);
    }
}
