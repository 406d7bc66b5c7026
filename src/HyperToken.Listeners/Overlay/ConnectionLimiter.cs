using System.Net;

namespace HyperToken.Listeners.Overlay;

/// <summary>Counts open connections, in total and per IP address, and refuses those beyond the limits. Instances are thread-safe.</summary>
internal sealed class ConnectionLimiter
{
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _addresses = [];
    private int _count;

    /// <summary>Whether a new connection may stay.</summary>
    public enum Verdict
    {
        /// <summary>The connection may stay and is counted. Call <see cref="Leave"/> when it ends.</summary>
        Accepted,

        /// <summary>There are too many connections.</summary>
        Full,

        /// <summary>There are too many connections from the same address.</summary>
        TooManyFromAddress,
    }

    /// <summary>How many connections are open.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _count;
        }
    }

    /// <summary>Counts a new connection, if the limits allow it.</summary>
    public Verdict Enter(IPAddress address, int max, int maxPerAddress)
    {
        lock (_lock)
        {
            if (_count >= max)
                return Verdict.Full;

            var fromAddress = _addresses.GetValueOrDefault(address);
            if (fromAddress >= maxPerAddress)
                return Verdict.TooManyFromAddress;

            _addresses[address] = fromAddress + 1;
            _count++;
            return Verdict.Accepted;
        }
    }

    /// <summary>Notes that a connection has ended.</summary>
    public void Leave(IPAddress address)
    {
        lock (_lock)
        {
            _count--;
            if (--_addresses[address] == 0)
                _addresses.Remove(address);
        }
    }
}
