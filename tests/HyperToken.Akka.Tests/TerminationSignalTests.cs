using System.Runtime.InteropServices;
using HyperToken.Common;

namespace HyperToken.Tests;

public sealed class TerminationSignalTests
{
    [Fact]
    public void Where_its_return_ends_the_process_a_handler_should_begin_the_shutdown_and_then_wait()
    {
        List<string> steps = [];
        using var signal = new TerminationSignal(PosixSignal.SIGHUP, _ => steps.Add("begin"), waitForExit: () => steps.Add("wait"));

        signal.Handle(new PosixSignalContext(PosixSignal.SIGHUP));

        Assert.Equal(["begin", "wait"], steps);
    }
}
