using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay's folder for rooms. Listing its files and each save take a second.</summary>
internal sealed class VirtualFolder : IRoomFolder
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    private RoomEndList _ends = new();

    public Dictionary<string, RoomWrites> Files { get; private init; } = [];

    public List<RoomWrites> SetAside { get; } = [];

    /// <summary>The content of <c>relay-count.txt</c>.</summary>
    public int? RelayCount { get; private set; }

    public bool Hangs { get; set; }

    public bool IsFull { get; set; }

    public bool TryRead(string code, out RoomWrites? state)
    {
        state = Files.GetValueOrDefault(code)?.Clone();
        return true;
    }

    public bool IsUnlisted(string code) => false;

    /// <summary>Returns a backup.</summary>
    public VirtualFolder Copy() => new() { Files = new(Files), _ends = _ends, RelayCount = RelayCount };

    public void Attach(RelayMachine relay, VirtualNetwork network)
    {
        var archive = relay.Component.Homes.Archive;
        var listed = Files.Values.Select(file => ListedRoom.Of(file, network.Now)).ToArray();
        var unmet = relay.Component.Homes.Unmet;
        if (RelayCount is { } count)
            unmet.Expect(count);

        archive.Use(this, _ends, network.Now);
        if (listed is [])
            archive.OnListed(listed, network.Now);
        else
            network.After(Delay, () => relay.WhenRunning(() => archive.OnListed(listed, network.Now)));

        Save(FolderChanges.None);

        void Save(FolderChanges changes)
        {
            RelayCount = unmet.IsSpreadKnown ? unmet.Spread : RelayCount;
            relay.Component.Drain.SetFolderFailing((IsFull || Hangs) && !changes.IsEmpty, network.Now);
            if (!Hangs || changes.IsEmpty)
            {
                archive.EndSave(IsFull ? FailedChanges.AllOf(changes) : Apply(changes), network.Now);
                changes = archive.BeginSave(network.Now);
            }

            network.After(Delay, () => relay.WhenRunning(() => Save(changes)));
        }
    }

    private FailedChanges Apply(FolderChanges changes)
    {
        _ends = changes.Ends ?? _ends;
        SetAside.RemoveAll(file => changes.Erased.Contains(RoomEnds.IdOf(file.Room)));
        foreach (var (code, removal, state) in changes.Rooms)
        {
            if (Files.Remove(code, out var file) && removal == FileRemoval.Obsolete)
                SetAside.Add(file);
            if (state is not null)
                Files[code] = state;
        }

        return FailedChanges.None;
    }
}
