using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

public sealed class ClientConnectionTests
{
    [Fact]
    public async Task A_reader_that_waits_for_the_relay_should_find_out_that_the_connection_has_ended()
    {
        var isAborted = false;
        var connection = new ClientConnection(new SharedRelayState(null!, new ClientSettings()), Stream.Null, () => isAborted = true);
        ValueTask taken;
        do
            taken = connection.Credit.AcquireAsync(1000);
        while (taken.IsCompleted);

        connection.Abort();
        await taken.AsTask().WaitAsync(Poll.Timeout);
        Assert.True(isAborted);
    }
}
