namespace HyperToken.Overlay.LifeCycle;

/// <summary>
/// Has a node dial its bootstrap peers before its drain fails for lack of successors. A node that has just been replaced knows nobody, and
/// the back-off may delay its next dial for many seconds.
/// </summary>
internal sealed class SuccessorSearch(NodeLifeCycle node)
{
    /// <summary>A dial can take seconds, because a process that has just started is slow.</summary>
    public static readonly TimeSpan MaxDialTime = TimeSpan.FromSeconds(30);

    /// <summary>The wait after a dial: long enough to hear a relay's heartbeat, or to dial again.</summary>
    private static readonly TimeSpan RediscoveryTime = TimeSpan.FromSeconds(4);

    private bool _isDialling;

    /// <summary>Returns whether the host has to dial now, and to call <see cref="OnDialled"/> afterwards.</summary>
    public bool TryBegin(Instant now)
    {
        if (_isDialling || !node.Holdings.Any(each => each is { LastCopies: > 0, Successors: Successors.None }))
            return false;

        _isDialling = true;
        node.ExpectSuccessors(MaxDialTime, now);
        return true;
    }

    public void OnDialled(Instant now)
    {
        _isDialling = false;
        node.ExpectSuccessors(RediscoveryTime, now);
    }
}
