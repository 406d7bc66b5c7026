using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.FanOut;

/// <summary>
/// Holds publications until the actor of a peer, or of a protocol, takes them. While that actor has capacity, a publication is
/// <em>admitted</em> and its call completes at once; otherwise it <em>waits</em>, and so does its caller. Any thread may add to the queue,
/// and only the first publication of a burst wakes the actor. The queue outlives a crash of that actor.
/// </summary>
internal sealed class PublishQueue(PublishSettings settings)
{
    private readonly Lock _lock = new();
    private readonly long _createdAt = Stopwatch.GetTimestamp();
    private readonly WaitingPublications<Publication> _waiting = new(settings);
    private List<Publication> _admitted = [];
    private List<Publication> _taken = [];
    private IAdmission? _admission;
    private PublishCapacity _capacity;
    private int _admittedBytes;
    private bool _isStopping;
    private IActorRef? _idleActor;
    private Timer? _expiry;
    private string? _closedBecause;

    /// <summary>The number of publications, admitted or not.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _admitted.Count + _waiting.Count;
        }
    }

    /// <summary>The length of the payload that has waited longest, or 0.</summary>
    public int NextLength
    {
        get
        {
            lock (_lock)
                return _waiting.TryPeek(out var next) ? next.Payload.Length : 0;
        }
    }

    /// <summary>Whether <c>SetPaused</c> holds the publications back.</summary>
    public bool IsPaused => _waiting.IsPaused;

    /// <inheritdoc cref="WaitingPublications{TCall}.IsBackPressured"/>
    public bool IsBackPressured => _waiting.IsBackPressured;

    /// <summary>Returns a sentence that says why the actor takes nothing, or null if the links are the cause.</summary>
    public Func<string?>? DescribeObstacle { private get; set; }

    /// <summary>The message that tells the actor that there is something to take.</summary>
    public object WakeUp { get; init; } = ItemsAvailable.Instance;

    private Instant Now => Instant.Zero + Stopwatch.GetElapsedTime(_createdAt);

    /// <summary>Admits a publication, queues it, or fails it.</summary>
    /// <param name="publication">The publication.</param>
    /// <param name="isAlreadyAccepted">
    /// Whether a protocol has already accepted the publication. If so, even a leaving peer takes it.
    /// </param>
    public void Add(Publication publication, bool isAlreadyAccepted = false)
    {
        IActorRef? actorToWake;
        lock (_lock)
        {
            if (RefusalOf(publication, isAlreadyAccepted) is { } refusal)
            {
                publication.Fail(refusal);
                return;
            }

            if (!TryAdmit(publication))
                Enqueue(publication);

            actorToWake = _idleActor;
            _idleActor = null;
        }

        actorToWake?.Tell(WakeUp, ActorRefs.NoSender);
    }

    /// <summary>
    /// Admits publications up to the given capacity, unless any are waiting. Call it after all taken publications have been processed.
    /// </summary>
    public void StartAdmitting(IAdmission admission, PublishCapacity capacity)
    {
        lock (_lock)
        {
            _admission = admission;
            _capacity = _waiting is { Count: 0, IsPaused: false } ? capacity.Minus(_admitted.Count, _admittedBytes) : PublishCapacity.None;
        }
    }

    /// <summary>Admits no more until the next <see cref="StartAdmitting"/>.</summary>
    public void StopAdmitting()
    {
        lock (_lock)
            _capacity = PublishCapacity.None;
    }

    /// <summary>Takes the admitted publications, which are older than all waiting ones. The next call overwrites the list.</summary>
    public List<Publication> TakeAdmitted()
    {
        _taken.Clear();
        lock (_lock)
            (_admitted, _taken, _admittedBytes) = (_taken, _admitted, 0);

        return _taken;
    }

    /// <summary>Takes the next publication that waits, unless admitted ones have to be taken first.</summary>
    public bool TryTake([NotNullWhen(true)] out Publication? publication)
    {
        lock (_lock)
        {
            while (!IsPaused && _admitted.Count == 0 && _waiting.TryPeek(out publication))
            {
                _waiting.RemoveNext();
                if (publication.WaitsIndefinitely || !publication.Cancellation.IsCancellationRequested)
                    return true;

                publication.Cancel();
            }

            publication = null;
            return false;
        }
    }

    /// <summary>
    /// Returns true if there is nothing to take. In that case the actor receives <see cref="WakeUp"/> as soon as there is.
    /// </summary>
    public bool RegisterWakeUpIfEmpty(IActorRef actor)
    {
        lock (_lock)
        {
            _idleActor = _admitted.Count == 0 && (_waiting.Count == 0 || IsPaused) ? actor : null;
            return _idleActor is not null;
        }
    }

    /// <summary>Records whether the peer has been asked to leave. It still sends its queued messages, and accepts nothing new.</summary>
    public void SetStopping(bool isStopping)
    {
        lock (_lock)
            _isStopping = isStopping;
    }

    /// <summary>
    /// Records whether full links or late acknowledgements cause back-pressure. Then only <c>max-waiting</c> publications may wait, and the
    /// newest ones beyond that fail.
    /// </summary>
    public void SetBackPressured(bool isBackPressured)
    {
        lock (_lock)
        {
            foreach (var publication in _waiting.SetBackPressured(isBackPressured))
                publication.Fail(BusyException());
        }
    }

    /// <summary>
    /// Begins or ends a pause, in which publications wait without a time-out: the peer is about to join its network, or a protocol does not
    /// know the receivers yet.
    /// </summary>
    public void SetPaused(bool isPaused)
    {
        lock (_lock)
        {
            _waiting.SetPaused(isPaused, Now);
            _capacity = PublishCapacity.None;
            ScheduleExpiry();
            _idleActor?.Tell(WakeUp, ActorRefs.NoSender);
        }
    }

    /// <summary>Fails the publications that wait, and all that follow. Admitted ones can still be taken.</summary>
    public void Close(string reason)
    {
        lock (_lock)
        {
            _closedBecause = reason;
            _expiry?.Dispose();
            foreach (var publication in _waiting.Clear())
                publication.Fail(new PeerUnavailableException(reason));
        }
    }

    /// <summary>Returns the refusal for a broadcast in a channel, which has a queue of its own, or null.</summary>
    public Exception? RefusalIfStopping() => Volatile.Read(ref _isStopping) ? UnavailableException() : null;

    private bool TryAdmit(Publication publication)
    {
        if (!_capacity.Admits(publication.Payload.Length) || !_admission!.TryAdmit(publication))
            return false;

        _admitted.Add(publication);
        _admittedBytes += publication.Payload.Length;
        _capacity = _capacity.Minus(messages: 1, publication.Payload.Length);
        return true;
    }

    private void Enqueue(Publication publication)
    {
        if (publication.WaitsIndefinitely)
            _waiting.AddWithoutLimits(publication);
        else
            _waiting.Add(publication, Now);

        // Later publications must not overtake this one.
        _capacity = PublishCapacity.None;
        if (_expiry is null)
            ScheduleExpiry();
    }

    private Exception? RefusalOf(Publication publication, bool isAlreadyAccepted)
    {
        if (_closedBecause is not null || (_isStopping && !isAlreadyAccepted))
            return UnavailableException();

        return publication.WaitsIndefinitely || _waiting.HasRoom ? null : BusyException();
    }

    /// <summary>The timer is independent of the actor, so that calls time out even if the peer is stuck.</summary>
    private void ScheduleExpiry()
    {
        _expiry?.Dispose();
        _expiry = null;
        if (_waiting.NextDeadline == Instant.Never)
            return;

        var delay = Durations.Longer(_waiting.NextDeadline - Now, TimeSpan.FromMilliseconds(1));
        _expiry = new Timer(_ => Expire(), state: null, delay, Timeout.InfiniteTimeSpan);
    }

    private void Expire()
    {
        lock (_lock)
        {
            while (_waiting.TryExpire(Now, out var publication))
                publication.Fail(BusyException());

            ScheduleExpiry();
        }
    }

    private PeerUnavailableException UnavailableException() =>
        new(_closedBecause ?? "The peer is leaving its network, and takes no more messages.");

    private PeerBusyException BusyException() => new(
        DescribeObstacle?.Invoke() is { } obstacle ? $"{obstacle} The message was not published."
        : _waiting.LimitedCount == 0 ? "The peer is busy: its line is full, or those of most other peers. Publish again later."
        : $"The peer is busy: {_waiting.LimitedCount} earlier messages wait for its links. Publish again later.");

    /// <summary>The queue has something to take.</summary>
    internal sealed class ItemsAvailable : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly ItemsAvailable Instance = new();
    }
}
