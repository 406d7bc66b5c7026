using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>The envelopes that wait for a verdict, or for their next attempt, within limits. A longer one may wait alone.</summary>
internal sealed class ValidationQueue(int maxMessages, long maxBytes)
{
    private static readonly Comparer<ValidationTask> ByPlace =
        Comparer<ValidationTask>.Create(static (one, other) => one.Place.CompareTo(other.Place));

    private readonly Dictionary<MessageId, ValidationTask> _byId = [];
    private readonly SortedSet<ValidationTask> _asked = new(ByPlace);
    private readonly SortedSet<ValidationTask> _postponed = new(ByPlace);
    private readonly Dictionary<StreamId, RangeSet> _numbers = [];
    private SharedCount _bytes;
    private long _scheduled;

    /// <summary>The number of messages.</summary>
    public int Count { get; private set; }

    public Instant NextDeadline => Instant.Min(_asked.Min?.Place.DueAt ?? Instant.Never, _postponed.Min?.Place.DueAt ?? Instant.Never);

    /// <inheritdoc cref="SharedCount.ShareWith"/>
    public void ShareLimit(StrongBox<long>? sum) => _bytes.ShareWith(sum);

    public ValidationTask? Find(in MessageId id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns the numbers of a stream's messages that are here, so that repair does not fetch them, or null.</summary>
    public RangeSet? NumbersOf(in StreamId stream) => _numbers.GetValueOrDefault(stream);

    public bool HasRoomFor(ValidationTask task) =>
        Count == 0 || (Count + task.Messages.Length <= maxMessages && _bytes.Total + task.Bytes <= maxBytes);

    /// <summary>
    /// Finds the task to give up for a new one: that whose next attempt is furthest away, because it has failed most often.
    /// </summary>
    public bool TryFindLeastPromising([NotNullWhen(true)] out ValidationTask? task)
    {
        task = _postponed.Max;
        return task is not null;
    }

    public bool TryFindDue(Instant now, [NotNullWhen(true)] out ValidationTask? task)
    {
        task = _asked.Min?.Place.DueAt <= now ? _asked.Min : _postponed.Min;
        return task?.Place.DueAt <= now;
    }

    /// <summary>Adds a task, or moves its deadline. It replaces another task with the same id, such as its pack's last message.</summary>
    public void Schedule(ValidationTask task, Instant dueAt)
    {
        if (Find(task.Id) is { } earlier)
            Remove(earlier);

        task.Place = (dueAt, ++_scheduled);
        (task.Request is null ? _postponed : _asked).Add(task);
        _byId.Add(task.Id, task);
        Count += task.Messages.Length;
        _bytes.Add(task.Bytes);
        if (task.IsLarge)
            return;

        var envelope = task.Arrival.Envelope;
        if (!_numbers.TryGetValue(envelope.Stream, out var numbers))
        {
            numbers = new RangeSet();
            _numbers.Add(envelope.Stream, numbers);
        }

        numbers.Add(envelope.Range.First, envelope.Range.Last);
    }

    /// <summary>Removes a task, if it is here.</summary>
    public void Remove(ValidationTask task)
    {
        if (Find(task.Id) != task)
            return;

        _byId.Remove(task.Id);
        _asked.Remove(task);
        _postponed.Remove(task);
        Count -= task.Messages.Length;
        _bytes.Add(-task.Bytes);

        var envelope = task.Arrival.Envelope;
        if (task.IsLarge || NumbersOf(envelope.Stream) is not { } numbers)
            return;

        numbers.Remove(envelope.Range.First, envelope.Range.Last);
        if (numbers.IsEmpty)
            _numbers.Remove(envelope.Stream);
    }
}
