using HyperToken.Overlay.Identity;

namespace HyperToken.Simulation.Peers;

/// <summary>Maps ids to peer indexes. It stands for addresses and routers, so only the simulated network uses it, never a peer.</summary>
internal sealed class PeerDirectory
{
    private const int Empty = -1;
    private readonly (ulong Prefix, int Index)[] _slots;
    private readonly int _mask;

    /// <summary>Adds all peers of a simulation.</summary>
    /// <exception cref="InvalidOperationException">Two ids share their first 64 bits, which is very unlikely by chance.</exception>
    public PeerDirectory(Contact[] contacts)
    {
        // A power of two above twice the number of peers, which keeps linear probing short.
        var size = 1 << (33 - int.LeadingZeroCount(contacts.Length));
        _mask = size - 1;
        _slots = new (ulong, int)[size];
        Array.Fill(_slots, (0UL, Empty));
        for (var index = 0; index < contacts.Length; index++)
        {
            var prefix = contacts[index].Id.Prefix;
            var slot = (int)prefix & _mask;
            for (; _slots[slot].Index != Empty; slot = (slot + 1) & _mask)
            {
                if (_slots[slot].Prefix == prefix)
                    throw new InvalidOperationException($"The ids of peers {_slots[slot].Index} and {index} share their first 64 bits.");
            }

            _slots[slot] = (prefix, index);
        }
    }

    /// <summary>Returns the index of a peer. The id must belong to the simulation, or the search never ends.</summary>
    public int IndexOf(in PeerId id)
    {
        var prefix = id.Prefix;
        var slot = (int)prefix & _mask;
        while (_slots[slot].Prefix != prefix || _slots[slot].Index == Empty)
            slot = (slot + 1) & _mask;

        return _slots[slot].Index;
    }
}
