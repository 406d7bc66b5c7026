using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Tests.Faults;
using HyperToken.Tests.Pipes;
using HyperToken.Transport;

namespace HyperToken.Tests.Channels;

/// <summary>Each channel has a stream of its own, and they wait for the same links as that of the whole network.</summary>
public sealed class SharedLinkTests : FaultTestKit
{
    [Fact]
    public void A_full_link_should_wake_each_stream_that_waits_for_it_once()
    {
        var near = new InProcessEndpoint(new Contact(PeerId.Derive(9, 1)), TestActor);
        var far = new InProcessEndpoint(new Contact(PeerId.Derive(9, 2)), TestActor);
        Assert.True(InProcessLink.TryOpen(near, far, Extension.Settings.Link, out var link));
        link.TrySend(LinkQueueTests.Payload(1, Extension.Settings.Link.QueueBytes * 3 / 4), Instant.Zero);
        List<string> woken = [];
        Action wakeNetwork = () => woken.Add("network");

        Assert.False(link.CheckCapacityOrRegister(wakeNetwork));
        Assert.False(link.CheckCapacityOrRegister(wakeNetwork));
        Assert.False(link.CheckCapacityOrRegister(() => woken.Add("poker")));
        var arrived = FishForMessage<FrameArrived>(_ => true, WaitTimeout);
        arrived.Link.OnConsumed(arrived.Bytes, Instant.Zero);

        Assert.Equal(["network", "poker"], woken.Order(StringComparer.Ordinal));
    }
}
