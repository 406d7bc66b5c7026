using System.Collections.Concurrent;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Tests.Publishing;

/// <summary>A link that is full, or throws, when the test says so.</summary>
internal sealed class FakeLink(int number) : ILink
{
    private readonly Lock _lock = new();
    private Action? _onRoom;

    /// <summary>The number of messages in each payload that the link has taken.</summary>
    public ConcurrentQueue<int> Packs { get; } = [];

    public Exception? Fault { get; set; }

    public bool IsFull
    {
        get;
        set
        {
            lock (_lock)
            {
                field = value;
                _onRoom?.Invoke();
            }
        }
    }

    public Contact Remote { get; } = new(PeerId.Derive(7, (ulong)number));

    public bool IsOpen { get; private set; } = true;

    public bool IsEnded => !IsOpen;

    public bool IsFaulty => false;

    public bool IsOutbound { get; init; }

    public Instant LastUsed { get; private set; }

    public bool TrySend(in EncodedFrame frame, Instant now)
    {
        if (IsOpen && frame.Envelope is { } envelope)
            Packs.Enqueue(Fault is null ? envelope.Count : throw Fault);

        return IsOpen;
    }

    public bool CheckCapacityOrRegister(Action onRoom)
    {
        lock (_lock)
        {
            _onRoom = onRoom;
            return !IsFull;
        }
    }

    public void MarkUsed(Instant now) => LastUsed = now;

    public void OnConsumed(in EncodedFrame frame, Instant now) => MarkUsed(now);

    public void OnRemoteContactChanged(Contact contact) => throw new NotSupportedException();

    public LinkReport Report() => new(Remote, default, 0, 0);

    public void Close(LinkCloseReason reason) => IsOpen = false;
}
