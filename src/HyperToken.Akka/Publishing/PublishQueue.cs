using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Publishing;

/// <summary>
/// Holds publications until the peer's stream asks for its next pack, or its topics have room. Any thread may add to it, and only the
/// first publication of a burst wakes the actor. The queue outlives a crash of that actor.
/// </summary>
internal sealed class PublishQueue(PublishSettings settings)
{
    /// <summary>The room beyond <c>max-waiting</c> while nothing holds the peer back, for callers that are ahead of it for a moment.</summary>
    private const int Burst = 1 << 16;

    private readonly Lock _lock = new();
    private readonly Queue<Publication> _patient = [];
    private Queue<(Publication Publication, long Since)> _waiting = [];
    private IActorRef? _idlePeer;
    private Timer? _expiry;
    private bool _isHeldBack;
    private bool _isPaused;
    private int _backlog;
    private string? _closedBecause;

    /// <summary>Whether the peer has been asked to leave. It still sends what waits, and accepts nothing new.</summary>
    public bool IsLeaving { private get; set; }

    public int Count
    {
        get
        {
            lock (_lock)
                return _waiting.Count + _patient.Count;
        }
    }

    /// <inheritdoc cref="Pause"/>
    public bool IsPaused => Volatile.Read(ref _isPaused);

    /// <summary>Publications that gathered during a pause do not count while the peer works them off.</summary>
    private int MaxWaiting => (int)Math.Min(int.MaxValue, (long)settings.MaxWaiting + _backlog);

    /// <summary>Adds a publication, or fails it.</summary>
    public void Add(Publication publication)
    {
        IActorRef? peer;
        lock (_lock)
        {
            if (RefusalOf(publication) is { } refusal)
            {
                publication.Fail(refusal);
                return;
            }

            if (publication.IsPatient)
                _patient.Enqueue(publication);
            else
                _waiting.Enqueue((publication, Stopwatch.GetTimestamp()));

            _expiry ??= ExpireAfter(settings.MaxWait);
            (peer, _idlePeer) = (_idlePeer, null);
        }

        peer?.Tell(Filled.Instance, ActorRefs.NoSender);
    }

    /// <summary>Takes the next publication. If there is none, the peer's actor gets <see cref="Filled"/> as soon as there is.</summary>
    public bool TryTake(IActorRef peer, [NotNullWhen(true)] out Publication? publication)
    {
        lock (_lock)
        {
            publication = null;
            if (!_isPaused && _waiting.TryDequeue(out var next))
                publication = next.Publication;
            else if (_isPaused || !_patient.TryDequeue(out publication))
                _idlePeer = peer;

            _backlog = Math.Min(_backlog, _waiting.Count);
            return publication is not null;
        }
    }

    /// <summary>Returns true if nothing waits. Then an actor gets <see cref="Filled"/> as soon as something does.</summary>
    public bool TrySleep(IActorRef actor)
    {
        lock (_lock)
        {
            _idlePeer = _waiting.Count + _patient.Count == 0 ? actor : null;
            return _idlePeer is not null;
        }
    }

    /// <summary>Notes whether full links or late acknowledgements hold the peer back. Then only <c>max-waiting</c> publications may wait.</summary>
    public void SetHeldBack(bool isHeldBack)
    {
        lock (_lock)
        {
            _isHeldBack = isHeldBack;
            if (!isHeldBack || _waiting.Count <= MaxWaiting)
                return;

            var excess = _waiting.Skip(MaxWaiting);
            _waiting = new(_waiting.Take(MaxWaiting));
            foreach (var (publication, _) in excess)
                publication.Fail(Busy());
        }
    }

    /// <summary>Lets all publications wait, however long that takes, while the peer is about to join its network.</summary>
    public void Pause(bool isPaused)
    {
        lock (_lock)
        {
            _isPaused = isPaused;
            _backlog = _waiting.Count;
            _expiry?.Dispose();
            _expiry = ExpireAfter(settings.MaxWait);
            _idlePeer?.Tell(Filled.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>Fails the publications that wait, and all that follow.</summary>
    public void Close(string reason)
    {
        lock (_lock)
        {
            (_closedBecause, _isPaused) = (reason, false);
            _expiry?.Dispose();
            while (TryTake(ActorRefs.Nobody, out var publication))
                publication.Fail(new PeerUnavailableException(reason));
        }
    }

    private Exception? RefusalOf(Publication publication)
    {
        if (_closedBecause is not null || IsLeaving)
            return new PeerUnavailableException(_closedBecause ?? "The peer is leaving its network, and takes no more messages.");

        return publication.IsPatient || _waiting.Count - MaxWaiting < (_isHeldBack ? 0 : Burst) ? null : Busy();
    }

    /// <summary>The timer is not the actor's, so that callers also hear from a peer that is stuck.</summary>
    private Timer ExpireAfter(TimeSpan delay) => new(_ => Expire(), state: null, delay, Timeout.InfiniteTimeSpan);

    private void Expire()
    {
        lock (_lock)
        {
            _expiry?.Dispose();
            _expiry = null;
            while (_expiry is null && !_isPaused && _waiting.TryPeek(out var oldest))
            {
                var left = settings.MaxWait - Stopwatch.GetElapsedTime(oldest.Since);
                if (left > TimeSpan.Zero)
                    _expiry = ExpireAfter(left + TimeSpan.FromMilliseconds(1));
                else
                    _waiting.Dequeue().Publication.Fail(Busy());
            }
        }
    }

    private PeerBusyException Busy() => new($"The peer is busy: {_waiting.Count} earlier messages wait for its links. Publish again later.");

    /// <summary>The queue has something to take.</summary>
    internal sealed class Filled : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly Filled Instance = new();
    }
}
