using System.Net;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Chooses the address that a peer advertises. Each neighbour votes for the IP address at which it sees the peer. An address with more
/// votes than the current one is a candidate, and replaces it once a dial-back has confirmed it. The listener's own address needs no
/// confirmation.
/// </summary>
/// <param name="advertised">The address in the peer's record.</param>
/// <param name="local">The address of the listener, or null if the operator has chosen <paramref name="advertised"/>.</param>
internal sealed class OwnAddress(string advertised, string? local)
{
    /// <summary>Each candidate can take a witness several seconds.</summary>
    private const int MaxCandidates = 3;

    /// <summary>An address that fewer machines have confirmed is provisional.</summary>
    public const int ConfirmationsNeeded = 2;

    private readonly HashSet<IPAddress> _confirmedBy = [];
    private string? _local = local;

    /// <summary>The address that the machine got last, since it has had the listener's address.</summary>
    private IPAddress? _newest;

    private bool _hadLocalAddress;

    public string Current { get; private set; } = advertised;

    public Machine Machine { get; private set; } = Machine.Unknown;

    /// <summary>Whether the current address comes from neighbours, and not from the listener or the operator.</summary>
    public bool IsLearned => _local is not null && Current != _local;

    public bool IsProvisional => IsLearned && _confirmedBy.Count < ConfirmationsNeeded;

    /// <summary>Whether the peer listens on several addresses, and does not know yet which one works.</summary>
    public bool IsUnknown => _local is not null && AddressNetwork.IsWildcard(AddressNetwork.IpOf(Current));

    public bool HasHost(string host) => Uri.TryCreate(Current, UriKind.Absolute, out var uri) && uri.IdnHost == host;

    /// <summary>Whether a neighbour sees the peer at another IP address, which the peer could take.</summary>
    public bool IsDisputedBy(Neighbour neighbour) =>
        _local is not null && neighbour.Ends?.SeenAt is { } seenAt && !seenAt.Address.Equals(AddressNetwork.IpOf(Current));

    /// <summary>Whether a neighbour sees the peer at a candidate's IP address, and its confirmation would be a further one.</summary>
    public bool CanConfirm(Neighbour neighbour, string candidate) =>
        neighbour.Ends is { Remote: { } remote, SeenAt: { } seenAt }
        && seenAt.Address.Equals(AddressNetwork.IpOf(candidate))
        && !(candidate == Current && _confirmedBy.Contains(remote));

    /// <summary>Returns the addresses that dial-backs should try, the best first.</summary>
    public string[] Candidates(IReadOnlyList<Neighbour> neighbours)
    {
        if (_local is null)
            return [];

        var votes = Votes(neighbours);
        var currentVotes = votes[AddressNetwork.IpOf(Current)].Count();
        var better = votes.Where(group => group.Count() > currentVotes).OrderByDescending(group => group.Count()).SelectMany(AddressesAt);
        return [.. better.Where(address => address != _local).Take(MaxCandidates).Concat(IsProvisional ? [Current] : [])];
    }

    /// <summary>Records that the nonce of a dial-back has arrived from these machines.</summary>
    public void Confirm(string address, IEnumerable<IPAddress> witnesses)
    {
        if (address != Current)
            Use(address);

        _confirmedBy.UnionWith(witnesses.Take(IsProvisional ? ConfirmationsNeeded : 0));

        // No neighbour can redirect an address of this machine.
        if (AddressNetwork.IpOf(address) is { } ip && Machine.Has(ip) && address == At(ip))
        {
            _local = address;
            _newest = null;
            _hadLocalAddress = true;
        }
    }

    /// <summary>Returns to the listener's address if more neighbours see that, or if none of them sees the learned one any more.</summary>
    public void DropIfOutvoted(IReadOnlyList<Neighbour> neighbours)
    {
        if (!IsLearned)
            return;

        var votes = Votes(neighbours);
        var currentVotes = votes[AddressNetwork.IpOf(Current)].Count();
        if (votes[AddressNetwork.IpOf(_local!)].Count() > currentVotes || (currentVotes == 0 && votes.Count > 0))
            Drop();
    }

    /// <summary>Returns to the listener's address.</summary>
    public void Drop() => Use(_local ?? Current);

    /// <summary>Follows the machine's addresses. Returns whether a newer one has replaced the listener's, as after a DHCP lease.</summary>
    public bool Follow(Machine machine)
    {
        var before = Machine;
        Machine = machine;
        if (_local is null || AddressNetwork.IpOf(_local) is not { } own)
            return false;

        // The new address may come before the old one goes, or later. An interface that was there all the time is no replacement.
        var added = machine.Addresses.Select(each => each.Address).Where(ip => !before.Has(ip) && !ip.Equals(own) && CanReplace(own, ip));
        _newest = _hadLocalAddress ? added.LastOrDefault() ?? _newest : null;
        _hadLocalAddress |= machine.Has(own);
        if (machine.Has(own) || _newest is null || !machine.Has(_newest))
            return false;

        var wasAdvertised = !IsLearned;
        _local = At(_newest);
        _newest = null;
        if (wasAdvertised)
            Use(_local);

        return true;
    }

    private static bool CanReplace(IPAddress own, IPAddress ip) =>
        ip.AddressFamily == own.AddressFamily && !IPAddress.IsLoopback(ip) && !AddressNetwork.IsLinkLocal(ip);

    /// <summary>
    /// A neighbour behind a proxy cannot say where it sees the peer. In a private network, it probably uses the listener's address.
    /// </summary>
    private ILookup<IPAddress?, Neighbour> Votes(IReadOnlyList<Neighbour> neighbours)
    {
        var own = AddressNetwork.IpOf(_local!);
        return neighbours
            .Select(voter => (Voter: voter, Ip: voter.Ends?.SeenAt?.Address ?? (IsInsider(voter) ? own : null)))
            .Where(vote => vote.Ip is not null && !AddressNetwork.IsWildcard(vote.Ip) && !IPAddress.IsLoopback(vote.Ip))
            .ToLookup(vote => vote.Ip, vote => vote.Voter);

        static bool IsInsider(Neighbour voter) => voter is { IsLinked: true, Vantage: not Vantage.Internet };
    }

    /// <summary>
    /// A port that a neighbour has dialled is mapped to the listener. Otherwise the mapping may have kept the listener's port.
    /// </summary>
    private IEnumerable<string> AddressesAt(IGrouping<IPAddress?, Neighbour> voters) => voters
        .Select(voter => voter.Ends?.SeenAt?.Port ?? 0)
        .Where(port => port > 0)
        .CountBy(port => port)
        .OrderByDescending(votes => votes.Value)
        .Select(votes => At(voters.Key!, votes.Key))
        .Append(At(voters.Key!))
        .Distinct();

    /// <summary>Returns the listener's address with another IP address, and maybe another port.</summary>
    private string At(IPAddress ip, int? port = null)
    {
        var listener = new Uri(_local!);
        return $"{listener.Scheme}://{new IPEndPoint(ip, port ?? listener.Port)}{listener.PathAndQuery}";
    }

    private void Use(string address)
    {
        Current = address;
        _confirmedBy.Clear();
    }
}
