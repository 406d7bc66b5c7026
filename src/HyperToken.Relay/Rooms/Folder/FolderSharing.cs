using Akka.Event;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Notices other relays that use the same folder. Each relay keeps a <see cref="RelayMark"/> there, so the marks of a crashed relay, or
/// those in a copy of the folder, do not count. One thread uses it at a time.
/// </summary>
internal sealed class FolderSharing(string folder, ILoggingAdapter log) : IDisposable
{
    private readonly string _marks = Path.Combine(folder, ".relays");
    private RelayMark? _ownMark;
    private volatile bool _isShared;

    /// <summary>Whether there has been a sign of another relay. It may only be restarting.</summary>
    private bool _wasShared;
    private bool _isInDoubt = true;
    private bool _hasWarned;

    /// <summary>Whether the latest check has found another relay. Any thread may read it.</summary>
    public bool IsShared => _isShared;

    /// <summary>False only if the latest check has proven that no other relay uses the folder, and no check has found one.</summary>
    public bool MayBeShared => _wasShared || _isInDoubt;

    public void Check()
    {
        // Without a folder, the listing and the saves warn.
        _isInDoubt = !Directory.Exists(folder);
        if (_isInDoubt)
            return;

        try
        {
            var own = RenewOwnMark();
            var others = Directory.GetFiles(_marks).Where(mark => Path.GetFileName(mark) != Path.GetFileName(own.Path));
            _isShared = others.Count(other => IsInUse(own, other)) > 0;
            _wasShared |= _isShared;
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            OnDoubt(failure.Message);
        }
    }

    public void Dispose() => _ownMark?.Dispose();

    private bool IsInUse(RelayMark own, string other)
    {
        try
        {
            return own.IsInUse(other);
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            // A mark that cannot be judged disappears whenever its relay restarts.
            _wasShared = true;
            OnDoubt(failure.Message);
            return false;
        }
    }

    private RelayMark RenewOwnMark()
    {
        if (_ownMark is not null && File.Exists(_ownMark.Path))
            return _ownMark;

        // Another relay deletes a live mark if locks do not reach from one computer to the other.
        if (_ownMark is not null && Directory.Exists(_marks))
        {
            _wasShared = true;
            OnDoubt($"Its mark {_ownMark.Path} was deleted, perhaps by a relay that does not see its lock.");
        }

        _ownMark?.Dispose();
        _ownMark = null;
        Directory.CreateDirectory(_marks);
        return _ownMark = RelayMark.Create(_marks);
    }

    private void OnDoubt(string cause)
    {
        _isInDoubt = true;
        if (_hasWarned)
            return;

        _hasWarned = true;
        log.Warning(
            "This relay cannot tell whether another relay uses the folder {Folder}, and leaves the files that one might need: {Cause}",
            folder, cause);
    }
}
