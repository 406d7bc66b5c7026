namespace HyperToken.Transport;

/// <summary>
/// The latest handshake challenges that a peer has sent. If the peer receives one of them, it has dialled itself. If it receives its own id
/// with any other challenge, another peer has its key.
/// </summary>
internal sealed class RecentChallenges
{
    /// <summary>Exceeds the number of concurrent handshakes: see <c>OverlayListenerSettings.MaxHandshakes</c>.</summary>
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
