using System.Net;
using System.Net.NetworkInformation;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Reachability;
using HyperToken.Runtime;

namespace HyperToken.Transport;

/// <summary>Sends a peer <see cref="MachineChanged"/> whenever the addresses of its machine change.</summary>
internal sealed class MachineWatcher : IDisposable
{
    /// <summary>A DHCP client removes an address, adds one and sets the routes in separate steps.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(500);

    private readonly IActorRef _peer;
    private readonly ILoggingAdapter _log;
    private readonly Timer _timer;
    private readonly bool _isWatching;
    private int _isReportDue;

    public MachineWatcher(IActorRef peer, ILoggingAdapter log)
    {
        _peer = peer;
        _log = log;
        _timer = new Timer(_ => Report());
        try
        {
            NetworkChange.NetworkAddressChanged += OnChanged;
            _isWatching = true;
        }
        catch (Exception refused) when (IsRefusal(refused))
        {
            log.Debug("Changes of this machine's addresses will go unnoticed: {Cause}", refused.Message);
        }
    }

    /// <summary>Lists the addresses of all interfaces that are not down.</summary>
    /// <exception cref="NetworkInformationException">A sandbox forbids that, as systemd does without AF_NETLINK.</exception>
    public static Machine List() => new(
    [
        .. NetworkInterface.GetAllNetworkInterfaces()
            .Where(adapter => adapter.OperationalStatus != OperationalStatus.Down)
            .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
            .Select(own => (own.Address, new IPNetwork(own.Address, own.PrefixLength))),
    ]);

    /// <summary>Returns the current addresses, or <see cref="Machine.Unknown"/>.</summary>
    public Machine Read()
    {
        try
        {
            return List();
        }
        catch (Exception refused) when (IsRefusal(refused))
        {
            _log.Debug("The addresses of this machine cannot be listed: {Cause}", refused.Message);
            return Machine.Unknown;
        }
    }

    public void Dispose()
    {
        if (_isWatching)
            NetworkChange.NetworkAddressChanged -= OnChanged;

        _timer.Dispose();
    }

    private static bool IsRefusal(Exception failure) => failure is NetworkInformationException or PlatformNotSupportedException;

    private void OnChanged(object? sender, EventArgs change)
    {
        if (Interlocked.Exchange(ref _isReportDue, 1) == 0)
            _timer.Change(SettleTime, Timeout.InfiniteTimeSpan);
    }

    private void Report()
    {
        Volatile.Write(ref _isReportDue, 0);
        _peer.Tell(new SignalMessage(new MachineChanged(Read())), ActorRefs.NoSender);
    }
}
