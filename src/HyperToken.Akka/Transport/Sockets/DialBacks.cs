using System.Net;
using System.Net.Sockets;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Wire;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport.Sockets;

/// <summary>Dials a neighbour that asks whether it can be dialled, as far as the <see cref="DialBackPolicy"/> allows.</summary>
/// <param name="authentication">This peer's side of a handshake.</param>
/// <param name="settings">The settings of links.</param>
/// <param name="ownAddress">Where this peer listens.</param>
internal sealed class DialBacks(PeerAuthentication authentication, LinkSettings settings, string ownAddress)
{
    /// <summary>Shorter than the asker waits for the answer.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(5);

    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dns.GetHostAddressesAsync;

    /// <param name="asker">The neighbour's id.</param>
    /// <param name="source">The host and port at the other end of the link to the neighbour.</param>
    /// <param name="request">Has the address that the neighbour claims.</param>
    public async Task<DialBackOutcome> TryAsync(PeerId asker, string source, DialBackFrame request)
    {
        if (!UrlDialler.CanDial(request.Address) || !Uri.TryCreate(request.Address, UriKind.Absolute, out var uri))
            return DialBackOutcome.Declined;

        var (action, targets) = await DecideAsync(HostOf(source), uri.IdnHost).ConfigureAwait(false);
        return action switch
        {
            DialBackAction.Connect when request.Nonce == 0 => await ConnectAsync(targets, uri.Port).ConfigureAwait(false),
            DialBackAction.Connect or DialBackAction.Handshake => await ShakeHandsAsync(targets, request, asker).ConfigureAwait(false),
            DialBackAction.ReportUnreachable => DialBackOutcome.Unreachable,
            _ => DialBackOutcome.Declined,
        };
    }

    /// <summary>Listeners write an IPv6 address with or without brackets, and a dialler leaves out the default port.</summary>
    private static string HostOf(string endpoint) =>
        Uri.TryCreate($"ws://{endpoint}", UriKind.Absolute, out var uri) ? uri.IdnHost : endpoint[..Math.Max(0, endpoint.LastIndexOf(':'))];

    private async Task<(DialBackAction Action, IPAddress[] Targets)> DecideAsync(string sourceHost, string claimedHost)
    {
        var sources = await AddressesOfAsync(sourceHost).ConfigureAwait(false);
        var claimed = await AddressesOfAsync(claimedHost).ConfigureAwait(false);

        // Swarm and Kubernetes publish the name of a container only once it is healthy, so an unknown name proves nothing.
        if (sources is [] || claimed is [])
            return (DialBackAction.Decline, []);

        var best = claimed.GroupBy(target => sources.Max(source => DialBackPolicy.For(source, target, IsOwnMachine(source))))
            .MaxBy(group => group.Key)!;
        return (best.Key, [.. best]);
    }

    private bool IsOwnMachine(IPAddress source) =>
        IPAddress.IsLoopback(source) || (Uri.TryCreate(ownAddress, UriKind.Absolute, out var own) && own.IdnHost == source.ToString());

    private async Task<IPAddress[]> AddressesOfAsync(string host)
    {
        try
        {
            using var deadline = new CancellationTokenSource(TimeLimit);
            IPAddress[] addresses = IPAddress.TryParse(host, out var ip) ? [ip]
                : host.Length == 0 ? []
                : await Resolve(host, deadline.Token).WaitAsync(deadline.Token).ConfigureAwait(false);
            return Array.ConvertAll(addresses, AddressNetwork.Unmapped);
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException or ArgumentException)
        {
            return [];
        }
    }

    private async Task<DialBackOutcome> ConnectAsync(IPAddress[] targets, int port)
    {
        try
        {
            using var deadline = new CancellationTokenSource(TimeLimit);
            var connection = await HappyEyeballs.ConnectAsync(targets, port, deadline.Token).ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
            return DialBackOutcome.Reached;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return DialBackOutcome.Unreachable;
        }
    }

    /// <summary>Waits until the asker has closed the connection, so that it has the nonce before it gets the answer.</summary>
    private static async Task ReturnNonceAsync(IByteStream stream, DialBackFrame request, CancellationToken deadline)
    {
        await PeerAuthentication.WriteAsync(stream.Output, FrameCodec.Encode(request).Head, deadline).ConfigureAwait(false);
        await stream.Input.CopyToAsync(Stream.Null, deadline).ConfigureAwait(false);
    }

    private async Task<DialBackOutcome> ShakeHandsAsync(IPAddress[] targets, DialBackFrame request, PeerId asker)
    {
        // The dialler must not resolve the name again, because it could then lead somewhere else.
        var tcp = new TcpDialler(TimeLimit) { Resolve = (_, _) => Task.FromResult(targets) };
        var dialler = new UrlDialler(authentication, settings) { Tcp = tcp };
        using var deadline = new CancellationTokenSource(TimeLimit);
        try
        {
            var (stream, _) = await dialler.DialAsync(request.Address, asker, deadline.Token).ConfigureAwait(false);
            try
            {
                if (request.Nonce != 0)
                    await ReturnNonceAsync(stream, request, deadline.Token).ConfigureAwait(false);
            }
            finally
            {
                stream.Close(LinkCloseReason.Normal);
            }

            return DialBackOutcome.Reached;
        }
        catch (DialException)
        {
            // Every failure takes equally long, so that the asker cannot tell an open port from a closed one.
            await Task.Delay(Timeout.Infinite, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return DialBackOutcome.Unreachable;
        }
    }
}
