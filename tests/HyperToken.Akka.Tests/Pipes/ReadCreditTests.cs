using HyperToken.Transport;

namespace HyperToken.Tests.Pipes;

/// <summary>The limit on data from one link in a peer's mailbox.</summary>
public sealed class ReadCreditTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_reader_should_wait_at_the_limit_until_half_has_been_taken()
    {
        var credit = new ReadCredit(4, 1000);
        for (var i = 0; i < 4; i++)
            Assert.True(credit.AcquireAsync(10).IsCompleted);

        var waiting = credit.AcquireAsync(10).AsTask();
        credit.Release(10);
        Assert.False(waiting.IsCompleted);
        credit.Release(10);
        await waiting.WaitAsync(WaitTimeout);
        Assert.Equal(3, credit.Frames);
    }

    [Fact]
    public async Task A_frame_longer_than_the_limit_should_go_alone()
    {
        var credit = new ReadCredit(4, 1000);
        Assert.True(credit.AcquireAsync(10).IsCompleted);
        var waiting = credit.AcquireAsync(5000).AsTask();
        Assert.False(waiting.IsCompleted);
        credit.Release(10);
        await waiting.WaitAsync(WaitTimeout);
        Assert.False(credit.AcquireAsync(1).IsCompleted);
    }

    [Fact]
    public async Task An_abort_should_let_the_reader_go()
    {
        var credit = new ReadCredit(1, 1000);
        Assert.True(credit.AcquireAsync(1).IsCompleted);
        var waiting = credit.AcquireAsync(1).AsTask();
        credit.Abort();
        await waiting.WaitAsync(WaitTimeout);
        Assert.True(credit.AcquireAsync(1).IsCompleted);
    }
}
