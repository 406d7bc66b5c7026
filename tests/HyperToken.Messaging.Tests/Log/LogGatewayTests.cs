using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast.Repair;

namespace HyperToken.Messaging.Tests.Log;

public sealed class LogGatewayTests : IMailbox<LogComponent>
{
    private int _inputs;

    [Fact]
    public void A_slow_disk_should_hold_back_the_publisher_before_anything_is_dropped()
    {
        var feed = new LogFeed(new MessageMemory(new RepairSettings()), Instant.Zero, TimeSpan.Zero);
        var toLog = new CallBuffer<LogComponent>(() => this);
        var gateway = new LogGateway(self: default, feed, peerMemory: null, toLog);
        var frame = new LogFrame(new LogMessage());

        gateway.OnFrame(from: default, frame, 40 << 20);
        Assert.Equal((false, 0), (gateway.MayPublish, gateway.Dropped));

        gateway.OnFrame(from: default, frame, 40 << 20);
        gateway.OnFrame(from: default, frame, 1);
        toLog.Flush();
        Assert.Equal((2, 1), (_inputs, gateway.Dropped));

        gateway.OnInputRead(40 << 20);
        Assert.False(gateway.MayPublish);
        gateway.OnInputRead(40 << 20);
        Assert.True(gateway.MayPublish);
    }

    void IMailbox<LogComponent>.Post(params IReadOnlyList<Action<LogComponent>> calls) => _inputs += calls.Count;
}
