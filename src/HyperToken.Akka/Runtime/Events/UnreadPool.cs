namespace HyperToken.Runtime;

/// <summary>Limits the <see cref="UnreadMessages"/> of all channels of a peer together. Only the peer's actor uses it.</summary>
internal sealed class UnreadPool
{
    private const int MaxBytes = 32 << 20;

    private readonly HashSet<UnreadMessages> _owners = [];
    private long _bytes;

    public void OnChanged(UnreadMessages owner, long bytes)
    {
        _bytes += bytes;
        if (owner.Bytes > 0)
            _owners.Add(owner);
        else
            _owners.Remove(owner);
    }

    /// <summary>Drops messages of the channels that have most, until all fit.</summary>
    public void Trim()
    {
        while (_bytes > MaxBytes)
            _owners.MaxBy(owner => owner.Bytes)!.DropOldest();
    }
}
