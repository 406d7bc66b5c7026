using System.Net;
using System.Net.Sockets;

namespace HyperToken.Tests.Shared;

/// <summary>Finds ports that a test has to know before something listens there, or that must stay unused afterwards.</summary>
internal static class Ports
{
    /// <summary>The blocks lie below the range of ephemeral ports.</summary>
    private const int First = 10_000;
    private const int Blocks = 100;
    private const int BlockLength = 100;

    /// <summary>
    /// This process listens at the first port of each block that it uses, so that other test processes choose other blocks.
    /// </summary>
    private static readonly List<Socket> Reservations = [];
    private static int _next;
    private static int _endOfBlock;

    /// <summary>Returns an unused port that no other test gets.</summary>
    public static int Free() => FreeInARow(1);

    /// <summary>Returns the first of several consecutive unused ports.</summary>
    public static int FreeInARow(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(count, BlockLength);
        lock (Reservations)
        {
            while (true)
            {
                while (_next + count > _endOfBlock)
                    TryReserve(First + (Random.Shared.Next(Blocks) * BlockLength));

                var first = _next;
                _next += count;
                if (Enumerable.Range(first, count).All(IsFree))
                    return first;
            }
        }
    }

    private static bool IsFree(int port)
    {
        // The probe must not listen: a process that starts just now would inherit it and occupy the port for a moment.
        using var probe = TryBind(port, listens: false);
        return probe is not null;
    }

    private static void TryReserve(int block)
    {
        if (TryBind(block, listens: true) is not { } reservation)
            return;

        Reservations.Add(reservation);
        _next = block + 1;
        _endOfBlock = block + BlockLength;
    }

    private static Socket? TryBind(int port, bool listens)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            if (listens)
                socket.Listen();

            return socket;
        }
        catch (SocketException taken) when (taken.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            socket.Dispose();
            return null;
        }
    }
}
