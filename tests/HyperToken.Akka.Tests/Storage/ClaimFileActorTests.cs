using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;

namespace HyperToken.Tests.Storage;

/// <summary>Pending writes of claims, also when the disk fails.</summary>
public sealed class ClaimFileActorTests : LiveTestKit
{
    private static readonly PeerId Peer = PeerId.Derive(1, 1);
    private static readonly KeyPair Alice = KeyPair.Generate();
    private readonly Disk _disk = new();
    private readonly IActorRef _file;

    public ClaimFileActorTests() => _file = Extension.System.ActorOf(ClaimFileActor.Props(_disk, "claims.db", new ClaimFileState()));

    [Fact]
    public async Task Changes_during_a_write_should_be_merged_into_one_batch_with_their_latest_state()
    {
        _file.Tell(Keeps("a", 1));
        var first = _disk.Take();
        _file.Tell(Keeps("b", 1));
        _file.Tell(Keeps("c", 1));
        _file.Tell(Keeps("b", 1, 2));
        _file.Tell(Keeps("c"));
        first.Succeed();

        var second = _disk.Take();
        Assert.Equal([(Claim.KeyOf("b"), 2), (Claim.KeyOf("c"), 0)], second.Keys.Select(key => (key.Key, key.Claims.Count)));
        second.Succeed();
        Assert.Empty(await _file.Ask<Claim[]>(new ClaimFileActor.Read(Peer), WaitTimeout));
    }

    [Fact]
    public async Task A_batch_that_could_not_be_written_should_be_written_later()
    {
        _file.Tell(Keeps("a", 1));
        _file.Tell(Keeps("a", 1, 2));
        _disk.Take().Fail();

        // A peer that starts does not wait until the next attempt, and gets the reason if that one fails, too.
        var read = _file.Ask<Claim[]>(new ClaimFileActor.Read(Peer), WaitTimeout);
        _disk.Take().Fail();
        Assert.Contains("claims.db cannot be used: the disk is full", (await Assert.ThrowsAsync<ClaimFileException>(() => read)).Message);

        var again = _disk.Take();
        Assert.Equal(2, Assert.Single(again.Keys).Claims.Count);
        again.Succeed();
    }

    [Fact]
    public async Task A_disk_that_stays_full_should_be_logged_once_and_without_a_stack_trace()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        _file.Tell(Keeps("a", 1));
        _disk.Take().Fail();
        var read = _file.Ask<Claim[]>(new ClaimFileActor.Read(Peer), WaitTimeout);
        _disk.Take().Fail();
        await Assert.ThrowsAsync<ClaimFileException>(() => read);
        var stopped = _file.GracefulStop(WaitTimeout);
        TestActor.Tell("no more");
        _disk.Take().Succeed();
        await stopped;

        var warning = await ExpectMsgAsync<Warning>();
        Assert.Null(warning.Cause);
        Assert.Contains("the disk is full", warning.Message.ToString());
        await ExpectMsgAsync("no more");
    }

    [Fact]
    public async Task Pending_changes_should_be_written_when_the_actor_stops()
    {
        _file.Tell(Keeps("a", 1));
        _disk.Take().Fail();
        _file.Tell(Keeps("b", 1));
        var stopped = _file.GracefulStop(WaitTimeout);
        var last = _disk.Take();
        Assert.Equal(2, last.Keys.Count);
        last.Succeed();
        await stopped;
        Assert.True(_disk.IsClosed);
    }

    [Fact]
    public async Task A_restart_should_keep_pending_changes_without_overwriting_newer_ones()
    {
        _file.Tell(Keeps("a", 1));
        var interrupted = _disk.Take();

        // While the actor is suspended, all three messages queue up, so the last one is in the mailbox during the restart.
        var file = (IInternalActorRef)_file;
        file.Suspend();
        _file.Tell(Keeps("b", 1));
        _file.Tell(Keeps("crash") with { Claims = null! });
        _file.Tell(Keeps("a", 1, 2));
        file.Resume();

        var first = _disk.Take();
        var read = _file.Ask<Claim[]>(new ClaimFileActor.Read(Peer), WaitTimeout);
        interrupted.Succeed();
        first.Succeed();
        Assert.Equal(
            new Dictionary<PeerId, int> { [Claim.KeyOf("a")] = 2, [Claim.KeyOf("b")] = 1 },
            first.Keys.ToDictionary(key => key.Key, key => key.Claims.Count));
        Assert.Empty(await read);
    }

    private static KeyClaims Keeps(string key, params byte[] values) => new(
        Peer,
        Claim.KeyOf(key),
        [.. values.Select(value => Claim.Sign(Alice, Claim.KeyOf(key), [value], DateTimeOffset.UtcNow.AddDays(1)))]);

    /// <summary>A disk on which a write blocks until the test completes or fails it.</summary>
    private sealed class Disk : IClaimDatabase
    {
        private readonly BlockingCollection<Batch> _batches = [];

        public bool IsClosed { get; private set; }

        public Batch Take() => _batches.TryTake(out var batch, WaitTimeout) ? batch : throw new TimeoutException("Nothing is written.");

        public IReadOnlyList<byte[]> Read(PeerId peer) => [];

        public void Write(IReadOnlyCollection<KeyClaims> keys)
        {
            var batch = new Batch(keys);
            _batches.Add(batch);
            batch.Wait();
        }

        public void Dispose() => IsClosed = true;
    }

    private sealed class Batch(IReadOnlyCollection<KeyClaims> keys)
    {
        private readonly TaskCompletionSource _end = new();

        public IReadOnlyCollection<KeyClaims> Keys { get; } = keys;

        public void Succeed() => _end.SetResult();

        public void Fail() => _end.SetException(new IOException("the disk is full"));

        public void Wait() => _end.Task.GetAwaiter().GetResult();
    }
}
