using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// Limits how many contacts of one network (a subnet or domain) enter a routing table. The networks of known addresses are remembered.
/// </summary>
internal sealed class NetworkLimits(KademliaSettings settings)
{
    private const int MaxAddresses = 4096;

    // Allocated on first use: peers of one process have no addresses.
    private Dictionary<string, string?>? _networks;

    /// <summary>
    /// The address of the peer that owns the table. Its own network is not limited, because all peers of an organisation may be there.
    /// </summary>
    public string OwnAddress { get; set; } = Contact.InProcessAddress;

    /// <summary>Whether a new contact must be rejected, because its network has reached the limit for the bucket or the table.</summary>
    /// <param name="contact">The contact.</param>
    /// <param name="bucket">Its bucket.</param>
    /// <param name="buckets">All buckets.</param>
    public bool Rejects(Contact contact, in KBucket bucket, IBucketsByDepth buckets)
    {
        // Broadcasts could not reach the subtree of an empty bucket, so its first contact may come from any network.
        if (ReferenceEquals(contact.Address, Contact.InProcessAddress) || bucket.Count == 0 || bucket.Contains(contact.Id)
            || NetworkOf(contact) is not { } network || network == NetworkOf(OwnAddress))
            return false;

        if (Count(network, bucket.Entries) + Count(network, bucket.Replacements, except: contact) >= settings.MaxPerNetworkInBucket)
            return true;

        var inTable = 0;
        for (var depth = 0; depth < buckets.DepthCount; depth++)
            inTable += Count(network, buckets.AtDepth(depth));

        return inTable >= settings.MaxPerNetwork;
    }

    private int Count(string network, ReadOnlySpan<TableEntry> entries, Contact? except = null)
    {
        var count = 0;
        foreach (ref readonly var entry in entries)
        {
            if (entry.Contact.Id != except?.Id && NetworkOf(entry.Contact) == network)
                count++;
        }

        return count;
    }

    private string? NetworkOf(Contact contact) => NetworkOf(contact.Address);

    private string? NetworkOf(string address)
    {
        if (_networks is not null && _networks.TryGetValue(address, out var known))
            return known;

        _networks ??= [];
        if (_networks.Count == MaxAddresses)
            _networks.Clear();

        return _networks[address] = AddressNetwork.Of(address);
    }
}
