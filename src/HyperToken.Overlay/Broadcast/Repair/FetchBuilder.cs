using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>Collects the messages to request from one neighbour. This is a mutable struct: keep it in a local variable.</summary>
internal struct FetchBuilder
{
    private readonly PeerId _from;
    private int _capacity;
    private List<StreamRanges>? _streams;
    private List<SequenceRange>? _ranges;
    private StreamId _stream;

    /// <summary>Creates an empty request.</summary>
    /// <param name="capacity">The maximum number of messages to request. Zero or less means none.</param>
    /// <param name="from">The neighbour to ask.</param>
    public FetchBuilder(int capacity, in PeerId from)
    {
        _capacity = capacity;
        _from = from;
    }

    /// <summary>The number of missing messages, including those that were not requested.</summary>
    public ulong Missing { get; private set; }

    /// <summary>Requests missing messages, except those that must wait for the outcome of an earlier request.</summary>
    public void Request(in StreamId stream, SequenceRange missing, Instant publishedAt, PendingFetches pending, Instant now)
    {
        CountMissing(missing);
        for (var sequence = missing.First; sequence <= missing.Last && _capacity > 0; sequence++)
        {
            if (pending.MustWait(stream, sequence, _from, now))
                continue;

            pending.Add(stream, sequence, publishedAt, now, _from);
            _capacity--;
            Add(stream, sequence);
        }
    }

    /// <summary>Counts missing messages without requesting them.</summary>
    public void CountMissing(SequenceRange missing)
    {
        var count = missing.Last - missing.First + 1;
        Missing = Missing + count < Missing ? ulong.MaxValue : Missing + count;
    }

    /// <summary>Returns the request, or null if it is empty.</summary>
    public FetchFrame? Take()
    {
        FinishStream();
        return _streams is null ? null : new FetchFrame(_streams);
    }

    private void Add(in StreamId stream, ulong sequence)
    {
        // A digest may list a stream in several entries of different ages. Join them as long as their numbers ascend.
        if (_ranges is { Count: > 0 } && (stream != _stream || sequence <= _ranges[^1].Last))
            FinishStream();

        _stream = stream;
        _ranges ??= [];
        if (_ranges.Count > 0 && _ranges[^1].Last + 1 == sequence)
            _ranges[^1] = _ranges[^1] with { Last = sequence };
        else
            _ranges.Add(new SequenceRange(sequence, sequence));
    }

    private void FinishStream()
    {
        if (_ranges is not { Count: > 0 })
            return;

        (_streams ??= []).Add(new StreamRanges(_stream, AgeMillis: 0, _ranges));
        _ranges = null;
    }
}
