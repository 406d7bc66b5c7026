namespace HyperToken.Rooms.Clients;

/// <summary>Finds the place for the sender's id in a message, and the parts that must be removed before it is forwarded.</summary>
internal struct SenderScan
{
    private bool _isFound;

    /// <summary>The place for the sender's id.</summary>
    public SenderSlot Slot { get; private set; }

    /// <summary>The parts to remove, in order, or null. The offsets in <see cref="Slot"/> apply after their removal.</summary>
    public List<(int Start, int End)>? PartsToRemove { get; private set; }

    /// <summary>Records a <c>fromPeerId</c> key in the message. The first gets the real id, and further ones are removed.</summary>
    /// <param name="start">The start of its value.</param>
    /// <param name="end">The end of its value.</param>
    /// <param name="previousEnd">The end of whatever precedes the key.</param>
    public void RecordSenderKey(int start, int end, int previousEnd)
    {
        if (_isFound)
        {
            Remove(previousEnd, end);
            return;
        }

        _isFound = true;
        Slot = Moved(new SenderSlot(start, end, SenderSlotKind.Value));
    }

    /// <summary>Records a part that receivers should not get.</summary>
    public void Remove(int start, int end) => (PartsToRemove ??= []).Add((start, end));

    /// <summary>Ends the scan after all keys.</summary>
    /// <param name="otherwise">The place for the id if the client did not send the key.</param>
    public void End(SenderSlot otherwise)
    {
        if (!_isFound)
            Slot = Moved(otherwise);
    }

    /// <summary>Adjusts a slot's offsets for the removed parts before it.</summary>
    private readonly SenderSlot Moved(SenderSlot slot)
    {
        if (PartsToRemove is null)
            return slot;

        var removed = PartsToRemove.Sum(part => part.End - part.Start);
        return slot with { Start = slot.Start - removed, End = slot.End - removed };
    }
}

/// <summary>The place for the sender's id in a message.</summary>
/// <param name="Start">The start of the bytes that the id replaces.</param>
/// <param name="End">The end of the bytes that the id replaces.</param>
/// <param name="Kind">What to write in addition to the id.</param>
internal readonly record struct SenderSlot(int Start, int End, SenderSlotKind Kind);

/// <summary>What to write at the place for the sender's id.</summary>
internal enum SenderSlotKind
{
    /// <summary>Only the id, because the client sent the key.</summary>
    Value = 0,

    /// <summary>The key and the id, after other keys.</summary>
    NextKey = 1,

    /// <summary>The key and the id, in a message without other keys.</summary>
    FirstKey = 2,
}
