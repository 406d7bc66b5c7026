using Akka.Event;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Notices other relays that use the same folder. Each relay keeps an empty file there open, so the marks of a crashed relay, or those in a
/// copy of the folder, do not count. One thread uses it at a time.
/// </summary>
internal sealed class FolderSharing(string folder, ILoggingAdapter log) : IDisposable
{
    private readonly string _ownPath = Path.Combine(folder, ".relays", $"{Guid.NewGuid():N}");
    private FileStream? _ownMark;
    private volatile bool _isShared;

    /// <summary>Whether the latest check has found another relay. Any thread may read it.</summary>
    public bool IsShared => _isShared;

    /// <summary>Whether any check has found one. It may only be restarting.</summary>
    public bool WasShared { get; private set; }

    public void Check()
    {
        try
        {
            _isShared = Directory.Exists(folder) && MarkAndListOthers().Count(IsInUse) > 0;
            WasShared |= _isShared;
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            // The next save fails too, and warns.
            log.Debug("The relay cannot tell whether another one uses {Folder}: {Cause}", folder, failure.Message);
        }
    }

    public void Dispose() => _ownMark?.Dispose();

    /// <summary>Deletes the mark unless a relay has it open.</summary>
    private static bool IsInUse(string mark)
    {
        try
        {
            Open(mark, FileMode.Open, FileShare.None).Dispose();
            return false;
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            return failure is not FileNotFoundException;
        }
    }

    private static FileStream Open(string mark, FileMode mode, FileShare share) =>
        new(mark, mode, FileAccess.Read, share, bufferSize: 0, FileOptions.DeleteOnClose);

    private IEnumerable<string> MarkAndListOthers()
    {
        var marks = Path.GetDirectoryName(_ownPath)!;
        if (_ownMark is null || !File.Exists(_ownPath))
        {
            _ownMark?.Dispose();
            Directory.CreateDirectory(marks);
            _ownMark = Open(_ownPath, FileMode.OpenOrCreate, FileShare.Read);
        }

        return Directory.GetFiles(marks).Where(mark => Path.GetFileName(mark) != Path.GetFileName(_ownPath));
    }
}
