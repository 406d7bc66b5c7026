using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A node drains while it cannot read the only copy of a cursor from its file.</summary>
public sealed class StoredCursorDrainTests : ServiceTest
{
    private readonly ServiceNode _draining;
    private readonly ServiceNode _successor;

    public StoredCursorDrainTests()
    {
        _draining = Member(hasFile: true);
        var away = Member();
        Subscribe(away);
        Stop(away);
        Stop(_draining);
        _draining.Store!.IsUnreadable = true;
        Start(_draining);
        _successor = Member(hasFile: true);
        _draining.Process.LifeCycle.SetDraining(true);
        Run(4);
    }

    [Fact]
    public void The_drain_should_fail_and_say_why()
    {
        Run(120);

        Assert.False(_draining.Process.LifeCycle.IsDrained);
        Assert.Contains("cannot be read", _draining.Process.LifeCycle.Report.Failure);
    }

    [Fact]
    public void The_drain_should_hand_the_cursor_over_once_the_file_can_be_read()
    {
        Assert.False(_draining.Process.LifeCycle.IsDrained);

        _draining.Store!.IsUnreadable = false;
        Run(10);

        Assert.True(_draining.Process.LifeCycle.IsDrained);
        Assert.Single(_successor.Store!.ReadAllCursors());
    }
}
