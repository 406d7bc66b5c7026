using System.Runtime.Versioning;
using System.Text;
using Akka.TestKit.Xunit2;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Rooms;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;
using HyperToken.Storage;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>The files of persistent room state, after crashes, copies and manual edits.</summary>
public sealed class RoomFileStoreTests : TestKit
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly List<RoomFileStore> _started = [];
    private readonly string _file;

    public RoomFileStoreTests()
        : base("akka.test { single-expect-default = 30 s, filter-leeway = 30 s }")
    {
        var (folder, relay) = Start();
        StateEntry[] entries = [new() { Key = "a", Stamp = 1, Value = "1" }, new() { Key = "b", Stamp = 1, Value = new('2', 5000) }];
        var state = new RoomWrites { Room = "PLAN", KeepMs = 60_000, LeftMs = 60_000, Entries = { entries } };
        relay.Snapshots.Merge(state, Instant.Zero);
        folder.Close(Instant.Zero);
        _file = Assert.Single(_folder.GetFiles()).FullName;
    }

    private string Marks => Path.Combine(_folder.FullName, ".relays");

    [Theory]
    [InlineData("\n", "\r\n", "line ends were converted")]
    [InlineData("room 1", "room 2", "a later version")]
    [InlineData("PLAN", "PLAM", "damaged")]
    [InlineData("2222", "222", "damaged")]
    public void A_changed_file_is_named_and_set_aside(string before, string after, string reason)
    {
        var text = File.ReadAllText(_file, Encoding.Latin1);
        File.WriteAllText(_file, text.Replace(before, after, StringComparison.Ordinal), Encoding.Latin1);

        Assert.Empty(EventFilter.Warning(contains: reason).ExpectOne(() => Start().Relay.Homes.Archive.Codes));
        Assert.False(File.Exists(_file));
        Assert.Contains(after, File.ReadAllText(Assert.Single(SetAside()), Encoding.Latin1));
    }

    [Fact]
    public void An_erasure_deletes_a_file_that_was_set_aside_and_one_that_is_copied_back()
    {
        var backup = File.ReadAllBytes(_file);
        File.AppendAllText(_file, "damage");
        var (folder, relay) = Start();
        relay.Rooms.Ends.AddErasure(RoomEnds.IdOf("PLAN"), Instant.Zero);
        folder.Close(Instant.Zero);
        Assert.Empty(SetAside());

        File.WriteAllBytes(_file, backup);
        Start().Folder.Close(Instant.Zero);
        Assert.False(File.Exists(_file));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_room_that_was_handed_over_keeps_its_file_only_in_a_shared_folder(bool isShared)
    {
        var other = Start().Folder;
        if (!isShared)
            other.Close(Instant.Zero);

        var (folder, relay) = Start();
        relay.Homes.Archive.Delete("PLAN");
        folder.Close(Instant.Zero);

        Assert.Equal(isShared, folder.Disk.IsShared);
        Assert.Equal(isShared, File.Exists(_file));
    }

    [Fact]
    public void The_mark_of_a_crashed_relay_does_not_make_a_folder_shared()
    {
        File.WriteAllText(Path.Combine(Marks, "crashed"), "");

        Assert.False(Start().Folder.Disk.IsShared);
    }

    [Fact]
    public void The_mark_of_a_relay_without_locks_is_not_taken_for_dead()
    {
        var mark = Path.Combine(Marks, "other.unlocked");
        File.WriteAllText(mark, "");

        AssertHandOverKeepsFile(disturb: () => { });
        Assert.True(File.Exists(mark));
    }

    [Fact]
    public void A_check_that_fails_is_not_taken_for_being_alone()
    {
        Directory.Delete(Marks);
        File.WriteAllText(Marks, "");

        AssertHandOverKeepsFile(disturb: () => { });
    }

    [UnixFact]
    public void A_relay_whose_mark_is_deleted_suspects_another() =>
        AssertHandOverKeepsFile(disturb: () => File.Delete(Assert.Single(Directory.GetFiles(Marks))));

    [Fact]
    public void A_copy_under_another_name_does_not_bring_back_a_room_that_has_ended()
    {
        File.Move(_file, Path.Combine(_folder.FullName, "backup.room"));

        Assert.Empty(EventFilter.Warning(contains: Path.GetFileName(_file)).ExpectOne(() => Start().Relay.Homes.Archive.Codes));
    }

    [Fact]
    public void A_state_for_which_there_is_no_memory_stays_whole_in_its_file()
    {
        var (folder, relay) = Start(new RoomSettings { MaxBytes = 5000 });

        Assert.False(relay.Homes.Archive.TryLoad("PLAN", Instant.Zero));
        EventFilter.Warning(contains: "room.memory").ExpectOne(() => RoomWarnings.Check(relay, new LimitLog(Log)));
        folder.Close(Instant.Zero);
        Assert.Equal(2, StoredKeys());
    }

    [Fact]
    public void A_room_whose_file_cannot_be_read_for_a_while_is_not_taken_for_new()
    {
        using var locked = File.Open(_file, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        var relay = Start().Relay;
        Assert.False(relay.Homes.Archive.TryLoad("PLAN", Instant.Zero));

        locked.Close();
        Assert.True(relay.Homes.Archive.TryLoad("PLAN", Instant.Zero));
        Assert.Equal(2, relay.Rooms.Find("PLAN")!.State.Entries.Count);
    }

    [Fact]
    public void A_folder_that_is_nearly_full_is_warned_of() => EventFilter.Warning(contains: "room.folder-size")
        .ExpectOne(() => RoomWarnings.Check(Start(new RoomSettings { MaxFolderBytes = 20_000 }).Relay, new LimitLog(Log)));

    [Fact]
    public void A_temporary_file_left_by_a_crash_is_deleted_and_the_saved_file_is_used()
    {
        File.WriteAllText($"{_file}.0123{AtomicFile.TemporaryExtension}", "half");

        Assert.Equal(2, StoredKeys());
        Assert.Equal([_file], Directory.GetFiles(_folder.FullName));
    }

    [Fact]
    public void A_folder_that_cannot_be_listed_is_warned_of()
    {
        _folder.Delete(recursive: true);

        EventFilter.Warning(contains: _folder.FullName).ExpectOne(() => Start().Folder.Close(Instant.Zero));
    }

    [UnixFact]
    [UnsupportedOSPlatform("windows")]
    public void Only_its_owner_can_read_a_file() =>
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_file));

    protected override void AfterAll()
    {
        _started.ForEach(folder => folder.Close(Instant.Zero));
        base.AfterAll();
        if (Directory.Exists(_folder.FullName))
            _folder.Delete(recursive: true);
    }

    private void AssertHandOverKeepsFile(Action disturb)
    {
        EventFilter.Warning(contains: "cannot tell whether another relay").ExpectOne(() =>
        {
            var (folder, relay) = Start();
            disturb();
            relay.Homes.Archive.Delete("PLAN");
            folder.Close(Instant.Zero);
            Assert.False(folder.Disk.IsShared);
        });
        Assert.True(File.Exists(_file));
    }

    private string[] SetAside() => Directory.GetFiles(new RoomFiles(_folder.FullName).SetAsideFolder);

    private int StoredKeys() => Start().Relay.Homes.Archive.Read("PLAN", int.MaxValue, Instant.Zero).Single().Entries.Count;

    private (RoomFileStore Folder, RelayComponent Relay) Start(RoomSettings? limits = null)
    {
        var relay = new RelayComponent(default, new RelaySettings { Rooms = limits ?? new() }, () => 1);
        var folder = new RoomFileStore(_folder.FullName, relay, new PeerClock(), Log);
        _started.Add(folder);
        folder.Open(Instant.Zero).Wait();
        folder.SaveSoon(Instant.Zero);
        return (folder, relay);
    }
}
