namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Moves the bytes of a busy peer's older messages into reusable blocks. Otherwise the garbage collector would copy each envelope twice and
/// free it only in the next full collection, which doubles a peer's memory.
/// </summary>
internal sealed class MessageArchive(MessageRing window)
{
    /// <summary>
    /// Up to this many bytes of the newest ("young") messages are not archived, because they may have to be resent. A quiet peer never
    /// exceeds this limit.
    /// </summary>
    private const int YoungBytes = 2 << 20;

    private const int BlockBytes = 1 << 20;

    private const int BlocksOfBusyPeer = 16;

    /// <summary>The archive shrinks and grows by the young bytes, and a dropped block stays in memory until a full collection.</summary>
    private const int MaxSpareBlocks = (YoungBytes / BlockBytes) + 1;

    /// <summary>Longer envelopes are not archived, because they would leave too much of a block unused.</summary>
    private const int MaxEnvelopeBytes = BlockBytes / 16;

    /// <summary>The blocks in use, oldest first. Messages leave the window (the <see cref="MessageRing"/>) in the same order.</summary>
    private readonly Queue<Block> _blocks = [];
    private readonly Stack<byte[]> _spares = [];

    private Block? _last;

    /// <summary>The position of the oldest young message, counted from the first message that was ever in the window.</summary>
    private long _firstYoung;

    private long _youngBytes;

    public void OnAdded(HeldMessage message) => _youngBytes += message.Length;

    /// <summary>Frees a message's space. Call it right after the oldest message has left the window.</summary>
    public void OnRemoved(HeldMessage message)
    {
        if (window.RemovedCount > _firstYoung)
        {
            _firstYoung = window.RemovedCount;
            _youngBytes -= message.Length;
        }

        message.LeaveArchive();
        if (!_blocks.TryPeek(out var oldest) || oldest.End > window.RemovedCount)
            return;

        _blocks.Dequeue();
        if (_blocks.Count == 0)
        {
            _spares.Clear();
            _last = null;
        }
        else if (_spares.Count < MaxSpareBlocks)
        {
            _spares.Push(oldest.Bytes);
        }
    }

    /// <summary>Archives the messages that are no longer young.</summary>
    /// <param name="areShared">Whether a log also references the bytes, so that moving them would duplicate them.</param>
    public void Advance(bool areShared)
    {
        while (_firstYoung < window.RemovedCount + window.Count)
        {
            // A busy peer moves a message as soon as it is forwarded: its bytes are still in the cache, and no collection has copied them.
            var message = window[(int)(_firstYoung - window.RemovedCount)];
            if (_youngBytes <= YoungBytes && (_blocks.Count < BlocksOfBusyPeer || message.ForwardingState is not null))
                return;

            _firstYoung++;
            _youngBytes -= message.Length;
            if (!areShared && message.Length <= MaxEnvelopeBytes)
                message.MoveToArchive(Reserve(message.Envelope.Bytes.Length));
            else
                message.DropDecodedContent();
        }
    }

    /// <summary>
    /// Pinning keeps the block off the large object heap. The garbage collector lets about as much garbage pile up in that heap as is alive
    /// there, and Akka.Remote leaves its receive buffers there as fast as messages arrive.
    /// </summary>
    private static byte[] AllocateBlock() => GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true);

    private Memory<byte> Reserve(int length)
    {
        if (_last is null || _last.Used + length > BlockBytes)
        {
            _last = new Block(_spares.TryPop(out var spare) ? spare : AllocateBlock());
            _blocks.Enqueue(_last);
        }

        _last.Used += length;
        _last.End = _firstYoung;
        return _last.Bytes.AsMemory(_last.Used - length, length);
    }

    private sealed class Block(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        public int Used { get; set; }

        /// <summary>The position after the block's last message.</summary>
        public long End { get; set; }
    }
}
