namespace HyperToken.Bootstrap;

/// <summary>Tracks the cluster members whose last dial failed, to distinguish a starting or stopping member from a faulty one.</summary>
internal sealed class FailedMembers
{
    private readonly HashSet<string> _withoutPeer = [];
    private readonly HashSet<string> _failed = [];

    /// <summary>Whether a member has answered that it runs no peer.</summary>
    public bool RunsNoPeer(string address) => _withoutPeer.Contains(address);

    /// <summary>
    /// Records a failure. Returns true if it needs no warning: the member runs no peer, or fails for the first time and may be leaving.
    /// </summary>
    public bool TryTolerateFailure(string address, Exception failure)
    {
        var isRepeated = _failed.Contains(address);
        Forget(address);
        (failure is DialException { IsMemberWithoutPeer: true } ? _withoutPeer : _failed).Add(address);
        return RunsNoPeer(address) || !isRepeated;
    }

    /// <summary>Forgets a member, as when its peer has answered.</summary>
    public void Forget(string address)
    {
        _withoutPeer.Remove(address);
        _failed.Remove(address);
    }

    /// <summary>Forgets the members that have left.</summary>
    public void KeepOnly(IReadOnlyList<string> addresses)
    {
        _withoutPeer.IntersectWith(addresses);
        _failed.IntersectWith(addresses);
    }
}
