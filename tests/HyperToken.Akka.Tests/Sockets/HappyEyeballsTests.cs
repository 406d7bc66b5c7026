using System.Net;
using System.Net.Sockets;
using HyperToken.Transport.Sockets;

namespace HyperToken.Tests.Sockets;

public sealed class HappyEyeballsTests
{
    private static readonly IPAddress Silent = IPAddress.Parse("192.0.2.1");
    private static readonly IPAddress Refusing = IPAddress.Parse("192.0.2.2");
    private static readonly IPAddress Open = IPAddress.Parse("192.0.2.3");
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task A_silent_address_should_not_keep_the_next_one_waiting()
    {
        using var reached = await RaceAsync(Moment, Silent, Open);
        Assert.Equal(Open, new IPAddress(reached.ToArray()));
    }

    [Fact]
    public async Task An_address_that_refuses_should_not_cost_the_next_one_its_head_start()
    {
        using var reached = await RaceAsync(Timeout.InfiniteTimeSpan, Refusing, Open);
        Assert.Equal(Open, new IPAddress(reached.ToArray()));
    }

    [Fact]
    public async Task The_refusal_should_be_reported_if_all_addresses_refuse()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() => RaceAsync(Moment, Refusing, Refusing));
        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    [Fact]
    public async Task Silence_everywhere_should_end_when_the_caller_gives_up()
    {
        using var stop = new CancellationTokenSource(Moment);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            HappyEyeballs.RaceAsync([Silent, Silent], Moment, ConnectAsync, stop.Token));
    }

    [Fact]
    public void Both_kinds_of_addresses_should_be_tried_in_turns()
    {
        string[] resolved = ["2001:db8::1", "2001:db8::2", "2001:db8::3", "192.0.2.1"];
        Assert.Equal(
            ["2001:db8::1", "192.0.2.1", "2001:db8::2", "2001:db8::3"],
            HappyEyeballs.Interleave([.. resolved.Select(IPAddress.Parse)]).Select(address => address.ToString()));
    }

    private static async Task<MemoryStream> RaceAsync(TimeSpan headStart, params IPAddress[] addresses) =>
        (MemoryStream)await HappyEyeballs.RaceAsync(addresses, headStart, ConnectAsync, default).WaitAsync(TimeSpan.FromSeconds(30));

    /// <summary>Stands for a socket: the stream of an open connection holds the address.</summary>
    private static async Task<Stream> ConnectAsync(IPAddress address, CancellationToken lost)
    {
        if (address.Equals(Silent))
            await Task.Delay(Timeout.Infinite, lost);

        return address.Equals(Refusing)
            ? throw new SocketException((int)SocketError.ConnectionRefused)
            : new MemoryStream(address.GetAddressBytes());
    }
}
