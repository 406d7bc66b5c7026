namespace HyperToken.Sqlite.Tests;

/// <summary>
/// A disk with a write cache under one folder. It knows which of SQLite's changes are synced. After the power cut every change fails, so
/// the process is as good as dead, and <see cref="FilesAfterPowerLoss"/> returns the files that a restarted machine might find.
/// </summary>
internal sealed class VolatileDisk : IDisposable
{
    private const int SectorBytes = 512;

    private readonly Lock _lock = new();
    private readonly string _folder;
    private readonly Func<string, bool> _cutsBefore;
    private readonly Dictionary<string, MemoryStream> _synced = [];
    private readonly List<Change> _cached = [];

    /// <param name="folder">A new folder.</param>
    /// <param name="files">Its files at the start.</param>
    /// <param name="cutsBefore">Says whether the power fails before this change or sync of the named file.</param>
    public VolatileDisk(string folder, Dictionary<string, byte[]> files, Func<string, bool> cutsBefore)
    {
        (_folder, _cutsBefore) = (folder, cutsBefore);
        Save(files, folder);
        foreach (var (name, bytes) in files)
            Apply(new Change(name, Kind.Write, 0, bytes));

        VolatileVfs.Attach(folder, this);
    }

    /// <summary>The possible outcomes for changes that were not synced.</summary>
    public enum Fate { AllLost, SomeLost, SomeTorn }

    private enum Kind { Write, Extend, Truncate, Delete }

    public bool IsCut { get; private set; }

    public static void Save(Dictionary<string, byte[]> files, string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var (name, bytes) in files)
            File.WriteAllBytes(Path.Combine(folder, name), bytes);
    }

    public bool Write(string name, long offset, byte[] bytes) => Cache(new Change(name, Kind.Write, offset, bytes));

    public bool Extend(string name, long length) => Cache(new Change(name, Kind.Extend, length, []));

    public bool Truncate(string name, long length) => Cache(new Change(name, Kind.Truncate, length, []));

    public bool Delete(string name) => Cache(new Change(name, Kind.Delete, 0, []));

    /// <summary>Makes a file's changes durable, and all deletions: SQLite syncs the folder with the first sync of a new journal.</summary>
    public bool Sync(string name) => WhilePowered(name, () =>
    {
        var deleted = _cached.Where(change => change.Kind == Kind.Delete).Select(change => change.Name).ToHashSet();
        bool IsCovered(Change change) => change.Name == name || deleted.Contains(change.Name);
        _cached.FindAll(IsCovered).ForEach(Apply);
        _cached.RemoveAll(IsCovered);
    });

    public bool HasUnsyncedWrites(string name) => _cached.Exists(change => change.Name == name && change.Kind == Kind.Write);

    /// <summary>Call it once, after the files are closed.</summary>
    public Dictionary<string, byte[]> FilesAfterPowerLoss(Fate fate, Random random)
    {
        var survival = fate == Fate.AllLost ? 0 : random.GetItems([0.5, 0.9, 0.99], 1)[0];
        foreach (var change in _cached.SelectMany(change => fate == Fate.SomeTorn && change.Kind == Kind.Write ? Tear(change) : [change]))
        {
            if (random.NextDouble() < survival)
                Apply(change);
        }

        return _synced.ToDictionary(file => file.Key, file => file.Value.ToArray());
    }

    public void Dispose()
    {
        VolatileVfs.Detach(_folder);
        Directory.Delete(_folder, recursive: true);
    }

    private static IEnumerable<Change> Tear(Change write)
    {
        for (int from = 0, to; from < write.Bytes.Length; from = to)
        {
            to = Math.Min(write.Bytes.Length, from + SectorBytes - (int)((write.Position + from) % SectorBytes));
            yield return write with { Position = write.Position + from, Bytes = write.Bytes[from..to] };
        }
    }

    private bool Cache(Change change) => WhilePowered(change.Name, () => _cached.Add(change));

    private bool WhilePowered(string name, Action action)
    {
        lock (_lock)
        {
            IsCut = IsCut || _cutsBefore(name);
            if (!IsCut)
                action();

            return !IsCut;
        }
    }

    private void Apply(Change change)
    {
        if (change.Kind == Kind.Delete)
        {
            _synced.Remove(change.Name);
            return;
        }

        var file = _synced.GetValueOrDefault(change.Name) ?? (_synced[change.Name] = new MemoryStream());
        file.SetLength(change.Kind == Kind.Truncate ? change.Position : Math.Max(file.Length, change.Position));
        file.Position = change.Position;
        file.Write(change.Bytes);
    }

    private sealed record Change(string Name, Kind Kind, long Position, byte[] Bytes);
}
