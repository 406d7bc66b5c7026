using Akka.Event;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;

namespace HyperToken.Tests.Storage;

public sealed class ClaimFileTests : LiveTestKit
{
    private static readonly KeyPair Alice = KeyPair.Generate();

    private readonly Database _database = new();
    private readonly ClaimStore _store = new(new MemoryClaimTable(), new ClaimSettings());
    private readonly ClaimFile _file;

    public ClaimFileTests() => _file = new ClaimFile(_database, "claims.db", Logging.GetLogger(Sys, "claims"));

    [Fact]
    public async Task A_disk_that_stays_full_should_be_logged_once_and_count_as_failing_until_a_write_succeeds()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        for (var attempt = 0; attempt < 2; attempt++)
            Assert.False((await RunAsync(() => throw new IOException("the disk is full"))).IsCommitted);

        Assert.True((await RunAsync(() => _store.Find(Claim.KeyOf("coin 1")))).IsCommitted);
        Assert.Equal(("the disk is full", 2), (_file.Failure, _file.FailureCount));

        var claim = Claim.Sign(Alice, Claim.KeyOf("coin 1"), [], DateTimeOffset.UtcNow.AddDays(1));
        await RunAsync(() => _store.Put(claim, default), DateTimeOffset.UtcNow + ClaimStore.PauseAfterFailure);
        Assert.Null(_file.Failure);

        TestActor.Tell("no more", TestActor);
        var warning = await ExpectMsgAsync<Warning>();
        Assert.Null(warning.Cause);
        Assert.Contains("the disk is full", warning.Message.ToString());
        await ExpectMsgAsync("no more");
    }

    [Fact]
    public async Task A_file_should_close_only_after_the_running_batch_and_then_commit_nothing()
    {
        using var release = new ManualResetEventSlim();
        var running = RunAsync(release.Wait);

        var closed = _file.CloseAsync();
        Assert.False(_database.IsClosed);
        release.Set();
        await closed;

        Assert.Equal((true, true), ((await running).IsCommitted, _database.IsClosed));
        Assert.False((await RunAsync(() => Assert.Fail("The file is closed."))).IsCommitted);
        Assert.Null(_file.Failure);
    }

    private Task<ClaimBatchDone> RunAsync(Action work, DateTimeOffset? date = null) =>
        _file.RunAsync(new ClaimBatch(_store, [new StoreJob(work, Then: null!)], date ?? DateTimeOffset.UtcNow));

    private sealed class Database : IClaimDatabase
    {
        public bool IsClosed { get; private set; }

        public IClaimTable TableOf(PeerId peer) => new MemoryClaimTable();

        public void Dispose() => IsClosed = true;
    }
}
