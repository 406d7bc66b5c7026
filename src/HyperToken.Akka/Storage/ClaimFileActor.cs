using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Storage;

/// <summary>
/// Writes the claims of this process's peers to a file, and loads them when a peer starts. Disk I/O runs on another thread, one batch at a
/// time. Only the latest state of each key is queued for the next batch, so the backlog is bounded by the peers' claims plus a limited
/// number of removals.
/// </summary>
/// <remarks>The pending changes are part of the actor's <see cref="Props"/>, so they survive its restart.</remarks>
internal sealed class ClaimFileActor(
    IClaimDatabase database, string path, ClaimFileState state, Dictionary<(PeerId Peer, PeerId Key), KeyClaims> pending)
    : UntypedActor, IWithTimers
{
    /// <summary>The maximum number of keys in a batch.</summary>
    public const int MaxBatch = 1000;

    /// <summary>
    /// At this backlog of keys, removals are dropped because the disk cannot keep up. A leftover claim in the file is harmless, and is
    /// removed at the first start after it expires.
    /// </summary>
    public const int MaxPendingForRemoval = 100_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<(PeerId Peer, IActorRef Asker)> _readers = [];
    private Job? _job;
    private bool _isDroppingRemovals;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IClaimDatabase database, string path, ClaimFileState state) =>
        Akka.Actor.Props.Create<ClaimFileActor>(database, path, state, new Dictionary<(PeerId, PeerId), KeyClaims>())
            .WithDeploy(Deploy.Local)
            .WithDispatcher(HyperTokenSettings.Dispatcher);

    protected override void PreStart()
    {
        if (database.Warning is { } warning)
            _log.Warning("{0}", warning);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case KeyClaims changed:
                Add(changed);
                break;
            case Read read:
                _readers.Enqueue((read.Peer, Sender));
                break;
            case Done done when done.Job == _job:
                Finish(done);
                break;
            case Failed failed when failed.Job == _job:
                Fail(failed);
                break;
            case Done or Failed or Retry:
                // Either a retry is due, or this is the result of a job from before this actor restarted. Its keys are pending again.
                break;
            default:
                Unhandled(message);
                return;
        }

        if (_job is null)
            StartNext();
    }

    /// <summary>Keeps the file open, and passes the pending writes and reads to the restarted actor.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        RequeueCurrentBatch();
        Self.Tell(Retry.Instance);
        foreach (var (peer, asker) in _readers)
            Self.Tell(new Read(peer), asker);

        _job?.Asker.Tell(new Status.Failure(reason));
    }

    /// <summary>Writes the pending changes. The peers have already left.</summary>
    protected override void PostStop()
    {
        RequeueCurrentBatch();
        KeyClaims[] rest = [.. pending.Values];
        try
        {
            using (database)
                database.Write(rest);
        }
        catch (Exception failure)
        {
            _log.Error("The claims of {0} keys could not be written to {1} before shutdown: {2}", rest.Length, path, failure.Message);
        }
    }

    private void Add(KeyClaims changed)
    {
        var name = (changed.Peer, changed.Key);
        if (changed.Claims.Count > 0 || pending.Count < MaxPendingForRemoval || pending.ContainsKey(name))
        {
            pending[name] = changed;
        }
        else if (!_isDroppingRemovals)
        {
            _isDroppingRemovals = true;
            _log.Warning("{0} is too slow, so removed claims stay in it until the first start after they expire", path);
        }
    }

    /// <summary>Makes the keys of the current batch pending again, except those that have changed since.</summary>
    private void RequeueCurrentBatch()
    {
        foreach (var key in _job?.Keys ?? [])
            pending.TryAdd((key.Peer, key.Key), key);
    }

    private void StartNext()
    {
        // A peer may restart right after stopping, so write its pending changes before reading its claims.
        if (_readers.TryDequeue(out var next))
            Start(new Job([.. pending.Values.Where(key => key.Peer == next.Peer)], next.Peer, next.Asker));
        else if (pending.Count > 0 && !Timers.IsTimerActive(Retry.Instance))
            Start(new Job([.. pending.Values.Take(MaxBatch)], peerToLoad: null, ActorRefs.Nobody));
    }

    private void Start(Job job)
    {
        _job = job;
        foreach (var key in job.Keys)
            pending.Remove((key.Peer, key.Key));

        Task.Run(() => Run(job)).PipeTo(Self, failure: cause => new Failed(job, cause));
    }

    private Done Run(Job job)
    {
        if (job.Keys.Length > 0)
            database.Write(job.Keys);
        if (job.PeerToLoad is not { } peer)
            return new Done(job, Claims: [], Damaged: 0);

        // Parse in parallel, because verifying the signatures takes longer than reading them.
        var stored = database.Read(peer);
        Claim[] claims = [.. stored.AsParallel().AsOrdered().Select(bytes => Claim.TryRead(bytes)).OfType<Claim>()];
        return new Done(job, claims, stored.Count - claims.Length);
    }

    private void Finish(Done done)
    {
        if (state.Failure is not null && done.Job.Keys.Length > 0)
        {
            state.Failure = null;
            _log.Info("Claims can be written to {0} again", path);
        }

        if (done.Damaged > 0)
            _log.Warning("{0} claims in {1} are damaged and left out", done.Damaged, path);

        done.Job.Asker.Tell(done.Claims);
        _job = null;
    }

    private void Fail(Failed failed)
    {
        var (job, cause) = failed;
        if (cause.Message != state.Failure)
            _log.Warning(
                "{0} cannot be used, so new claims are in memory only. It is tried again every {1} s: {2}",
                path,
                RetryDelay.TotalSeconds,
                cause.Message);

        RequeueCurrentBatch();
        job.Asker.Tell(new Status.Failure(new ClaimFileException($"The file of claims {path} cannot be used: {cause.Message}", cause)));
        _job = null;
        state.Failure = cause.Message;
        state.FailureCount++;
        Timers.StartSingleTimer(Retry.Instance, Retry.Instance, RetryDelay);
    }

    /// <summary>Loads the claims of a starting peer. The reply is an array of <see cref="Claim"/>.</summary>
    internal sealed record Read(PeerId Peer) : IInternalMessage;

    /// <summary>One unit of disk I/O: writes some keys, then optionally reads the claims of one peer.</summary>
    private sealed class Job(KeyClaims[] keys, PeerId? peerToLoad, IActorRef asker)
    {
        public KeyClaims[] Keys { get; } = keys;

        public PeerId? PeerToLoad { get; } = peerToLoad;

        public IActorRef Asker { get; } = asker;
    }

    private sealed record Done(Job Job, Claim[] Claims, int Damaged) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Failed(Job Job, Exception Cause) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed class Retry : IInternalMessage
    {
        public static readonly Retry Instance = new();
    }
}

/// <summary>The health of a claim file. The file's actor updates it, and any thread may read it.</summary>
internal sealed class ClaimFileState
{
    /// <summary>The cause of the latest failure; null if there was none, or a write has succeeded since.</summary>
    public string? Failure { get; set; }

    public long FailureCount { get; set; }
}
