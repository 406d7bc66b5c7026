using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Tests.Log;

public sealed class LogGatewayTests : INodeOutput
{
    private readonly List<LogInput> _inputs = [];

    [Fact]
    public void A_slow_disk_should_hold_back_the_publisher_before_anything_is_dropped()
    {
        var feed = new LogFeed(new MessageMemory(new RepairSettings()), Instant.Zero, TimeSpan.Zero);
        var (gateway, frame) = (new LogGateway(self: default, feed, peerMemory: null, this), new LogFrame(new LogMessage()));
        gateway.OnFrame(from: default, frame, 40 << 20);
        Assert.Equal((false, 0), (gateway.MayPublish, gateway.Dropped));

        gateway.OnFrame(from: default, frame, 40 << 20);
        gateway.OnFrame(from: default, frame, 1);
        Assert.Equal((2, 1), (_inputs.Count, gateway.Dropped));

        gateway.Handle(new LogInputRead(_inputs[0].Bytes));
        Assert.False(gateway.MayPublish);

        gateway.Handle(new LogInputRead(_inputs[1].Bytes));
        Assert.True(gateway.MayPublish);
    }

    void INodeOutput.Signal(NodeSignal signal) => _inputs.Add((LogInput)signal);
}
