using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Network;

/// <summary>The sending side of a link on an <see cref="AccessLine"/>, with the queue and the window of a live one.</summary>
internal sealed class SimulatedLink(Contact to, Queue<(Contact To, Frame Frame)> dropped)
{
    private readonly FrameQueue _queue = new(SendQueueLimits.Default, frame => dropped.Enqueue((to, frame.Decoded!)));

    /// <summary>Null until the link is first paced.</summary>
    private SendWindow? _window;

    public Contact To => to;

    /// <summary>The frames that the link is writing.</summary>
    public Queue<EncodedFrame> Batch { get; } = [];

    /// <summary>Whether the link waits for its turn on the line, or has it.</summary>
    public bool IsScheduled { get; set; }

    public long Bytes => _queue.Bytes + Batch.Sum(frame => frame.Length);

    public bool IsEmpty => _queue.Count == 0 && Batch.Count == 0;

    public bool IsFull => _queue.IsAtHighWatermark;

    /// <summary>Whether the link has learned its window, and so is worth keeping while it is empty.</summary>
    public bool HasWindow => _window is not null;

    /// <summary>The time at which a link that waits for its window should <see cref="ForgetWindow"/>.</summary>
    public Instant StuckAt => !IsScheduled && !IsEmpty && _window is not null ? _window.StuckAt : Instant.Never;

    /// <returns>False if the link has too many control frames queued. It then drops all frames.</returns>
    public bool TryAdd(Frame frame, bool isOfLeaf, Instant now)
    {
        if (frame.Payload is { } payload && (isOfLeaf || payload.Pacing is not null))
            _window ??= new SendWindow(salt: now.Micros << 16);

        _window?.HasLeaf = isOfLeaf;
        _window?.OnQueued(frame, _queue.HasPayloads);
        if (_queue.TryAdd(FrameCodec.Encode(frame) with { Decoded = frame }))
            return true;

        dropped.Enqueue((to, frame));
        DropQueued();
        return false;
    }

    public void OnAnswered(ulong request, Instant now) => _window?.OnAnswered(request, now);

    /// <summary>
    /// Sends the backlog without pacing. The simulated network loses marks, which TCP would send again, and it has no keep-alive that would
    /// end a link to a dead peer.
    /// </summary>
    public void ForgetWindow() => _window = null;

    public bool TryFillBatch(Instant now)
    {
        if (Batch.Count > 0)
            return true;

        foreach (var frame in _queue.TakeBatch(_queue.PayloadSpaceIn(_window)))
        {
            Batch.Enqueue(frame);
            if (_window is { IsPacing: true } && frame.Decoded?.Payload is not null)
                AddMark(_window.OnSent(frame.Length, isOwn: false, now));
        }

        if (_window is { IsPacing: true })
            AddMark(_window.MarkIfStuck(now));

        return Batch.Count > 0;
    }

    public void DropAll()
    {
        while (Batch.TryDequeue(out var frame))
            dropped.Enqueue((to, frame.Decoded!));

        DropQueued();
    }

    private void AddMark(PingFrame? mark)
    {
        if (mark is not null)
            Batch.Enqueue(FrameCodec.Encode(mark) with { Decoded = mark });
    }

    private void DropQueued()
    {
        while (_queue.TakeBatch() is { Count: > 0 } lost)
            lost.ForEach(each => dropped.Enqueue((to, each.Decoded!)));
    }
}
