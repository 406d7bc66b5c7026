namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Makes the events of leaving and joining mutual for a <see cref="RoomClient"/>. Members drop another's data when it leaves, and send
/// their own when it joins. But a member may not notice that another has seen it leave, as when their relay has restarted. So each counts
/// its reunions with the other, and tells it. The other then raises both events too, unless it has counted the same reunion itself.
/// </summary>
/// <param name="tell">Sends a count to a member.</param>
internal sealed class Reunions(Action<string, ulong> tell)
{
    public const string MessageType = "hypertoken:reunion";

    private const int Capacity = 10_000;

    private readonly Dictionary<string, ulong> _counts = [];
    private readonly Queue<string> _order = [];

    /// <summary>Call this before a member is reported as joined.</summary>
    public void OnJoined(string id)
    {
        if (_counts.TryGetValue(id, out var count))
            Tell(id, count + 1);
        else
            Store(id, 0);
    }

    /// <summary>Handles a member's count, and confirms one that is new.</summary>
    /// <returns>Whether to report that the member has left and joined.</returns>
    public bool OnCount(string id, ulong count)
    {
        var isNew = count > _counts.GetValueOrDefault(id);
        if (isNew)
            Tell(id, count);

        return isNew;
    }

    private void Tell(string id, ulong count)
    {
        Store(id, count);
        tell(id, count);
    }

    private void Store(string id, ulong count)
    {
        if (!_counts.ContainsKey(id))
            _order.Enqueue(id);
        if (_order.Count > Capacity)
            _counts.Remove(_order.Dequeue());

        _counts[id] = count;
    }
}
