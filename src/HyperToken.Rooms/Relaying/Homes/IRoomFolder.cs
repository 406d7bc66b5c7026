using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>The folder in which the host saves the states of rooms.</summary>
internal interface IRoomFolder
{
    /// <summary>Reads a room's state, which is null if its file is missing or damaged. Returns false if the disk fails.</summary>
    bool TryRead(string code, out RoomWrites? state);

    /// <summary>Whether a room has a file that nobody could read so far.</summary>
    bool IsUnlisted(string code);
}

/// <summary>A room's file, as the folder has it at the relay's start.</summary>
/// <param name="Code">The room.</param>
/// <param name="State">Describes its state.</param>
/// <param name="KnownEnds">The ends that the state has outlived, or null if the file lacks this field.</param>
internal sealed record ListedRoom(string Code, KeptState State, RoomEndList? KnownEnds)
{
    public static ListedRoom Of(RoomWrites file, Instant now) => new(file.Room, KeptState.Of(file, now), file.KnownEnds);
}

/// <summary>The changes of one save.</summary>
/// <param name="Rooms">The changed rooms.</param>
/// <param name="Ends">The new list of ends, or null if it has not changed.</param>
/// <param name="Erased">The ids of rooms whose files are to be deleted if they were set aside.</param>
internal sealed record FolderChanges(IReadOnlyList<RoomChange> Rooms, RoomEndList? Ends, IReadOnlyCollection<ulong> Erased)
{
    public static readonly FolderChanges None = new([], Ends: null, []);

    public bool IsEmpty => Rooms.Count == 0 && Ends is null;
}

/// <summary>The change of one room's file.</summary>
/// <param name="Code">The room.</param>
/// <param name="Removal">Why the present file has to go, or null if it is only replaced.</param>
/// <param name="State">The content of the next file, or null if there is none.</param>
internal sealed record RoomChange(string Code, FileRemoval? Removal, RoomWrites? State);

/// <summary>The parts of a save that have failed.</summary>
internal sealed record FailedChanges(IReadOnlyCollection<string> Rooms, bool HaveEndsFailed)
{
    public static readonly FailedChanges None = new([], HaveEndsFailed: false);

    public static FailedChanges AllOf(FolderChanges changes) => new([.. changes.Rooms.Select(room => room.Code)], changes.Ends is not null);
}

/// <summary>The reasons for removing a room's file. If several apply, the later one counts.</summary>
internal enum FileRemoval
{
    /// <summary>This relay is no home of the room, which may live on at others.</summary>
    Unneeded,
    Expired,

    /// <summary>The file has missed too much. It is set aside for the operator.</summary>
    Obsolete,
    Erased,
}
