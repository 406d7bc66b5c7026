using System.Net;
using System.Net.Sockets;

namespace HyperToken.Transport.Sockets;

/// <summary>
/// Connects to a host with several addresses (RFC 8305). If an address does not respond promptly, the next is tried in parallel, and the
/// first connection wins. An address that drops all packets therefore costs a short delay, not the whole time-out.
/// </summary>
internal static class HappyEyeballs
{
    /// <summary>The delay before the next address is tried in parallel.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    /// <summary>Connects to one of the addresses of a host by TCP.</summary>
    /// <exception cref="SocketException">There is no address, or none of them answers.</exception>
    public static async ValueTask<Stream> ConnectAsync(IReadOnlyList<IPAddress> addresses, int port, CancellationToken stop)
    {
        return await RaceAsync(Interleave(addresses), HeadStart, OpenAsync, stop).ConfigureAwait(false);

        async Task<Stream> OpenAsync(IPAddress address, CancellationToken raceOver)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(address, port, raceOver).ConfigureAwait(false);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
    }

    /// <summary>
    /// Alternates IPv6 and IPv4 addresses, so that a machine that lacks one family does not try all of its addresses first.
    /// </summary>
    internal static IReadOnlyList<IPAddress> Interleave(IReadOnlyList<IPAddress> addresses) =>
    [
        .. addresses.GroupBy(address => address.AddressFamily)
            .SelectMany(family => family.Select((address, rank) => (address, rank)))
            .OrderBy(ranked => ranked.rank)
            .Select(ranked => ranked.address),
    ];

    /// <summary>Starts staggered connection attempts, returns the first that succeeds, and closes the rest.</summary>
    internal static async Task<Stream> RaceAsync(
        IReadOnlyList<IPAddress> addresses,
        TimeSpan headStart,
        Func<IPAddress, CancellationToken, Task<Stream>> open,
        CancellationToken stop)
    {
        using var raceOver = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = new List<Task<Stream>>();
        var next = 0;
        Exception failure = new SocketException((int)SocketError.HostNotFound);
        try
        {
            while (next < addresses.Count || running.Count > 0)
            {
                if (next < addresses.Count)
                    running.Add(open(addresses[next++], raceOver.Token));

                var wait = next < addresses.Count ? Task.Delay(headStart, raceOver.Token) : Task.Delay(Timeout.Infinite, raceOver.Token);
                var first = await Task.WhenAny([.. running, wait]).ConfigureAwait(false);
                stop.ThrowIfCancellationRequested();
                if (first is not Task<Stream> ended)
                    continue;

                running.Remove(ended);
                if (ended.IsCompletedSuccessfully)
                    return await ended.ConfigureAwait(false);

                failure = ended.Exception?.InnerException ?? failure;
            }

            throw failure;
        }
        finally
        {
            await raceOver.CancelAsync().ConfigureAwait(false);
            foreach (var loser in running)
                _ = CloseAsync(loser);
        }
    }

    private static async Task CloseAsync(Task<Stream> loser)
    {
        await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (loser.IsCompletedSuccessfully)
            await (await loser.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
    }
}
