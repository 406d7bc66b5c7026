namespace HyperToken.Links;

/// <summary>
/// The last challenges that a peer has sent. If it gets one of them back, it talks to itself; if its own id comes with another challenge, somebody
/// else has its key.
/// </summary>
internal sealed class RecentChallenges
{
    /// <summary>More than the handshakes under way at once: see <c>OverlayListenerSettings.MaxHandshakes</c>.</summary>
    private const int Capacity = 256;

    private readonly Lock _lock = new();
    private readonly Queue<ReadOnlyMemory<byte>> _sent = new();

    public void Add(ReadOnlyMemory<byte> challenge)
    {
        lock (_lock)
        {
            if (_sent.Count == Capacity)
                _sent.Dequeue();

            _sent.Enqueue(challenge);
        }
    }

    public bool Contains(ReadOnlyMemory<byte> challenge)
    {
        lock (_lock)
            return _sent.Any(sent => sent.Span.SequenceEqual(challenge.Span));
    }
}
