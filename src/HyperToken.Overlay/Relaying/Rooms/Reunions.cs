namespace HyperToken.Overlay.Relaying;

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

    private readonly Dictionary<string, Acquaintance> _byId = [];
    private readonly Queue<string> _order = [];

    /// <summary>Call this before a member is reported as joined.</summary>
    public void OnJoined(string id, string address)
    {
        var isKnown = _byId.ContainsKey(id);
        var member = GetOrAdd(id);
        member.Address = address;
        if (isKnown)
            Begin(id, member);
    }

    /// <summary>
    /// Notes the address of a member that has stayed. A message is lost with the connection of either side, so a reunion that is not
    /// confirmed by then begins anew.
    /// </summary>
    /// <returns>Whether to report that the member has left and joined.</returns>
    public bool OnListedAgain(string id, string address, bool hasReconnected)
    {
        var member = GetOrAdd(id);
        var mayBeLost = member.AwaitsConfirmation && (hasReconnected || address != member.Address);
        member.Address = address;
        if (mayBeLost)
            Begin(id, member);

        return mayBeLost;
    }

    /// <summary>Handles a member's count, and confirms one that is new.</summary>
    /// <returns>Whether to report that the member has left and joined.</returns>
    public bool OnCount(string id, ulong count)
    {
        var member = GetOrAdd(id);
        member.AwaitsConfirmation &= count < member.Count;
        if (count <= member.Count)
            return false;

        member.Count = count;
        tell(id, count);
        return true;
    }

    private void Begin(string id, Acquaintance member)
    {
        member.Count++;
        member.AwaitsConfirmation = true;
        tell(id, member.Count);
    }

    private Acquaintance GetOrAdd(string id)
    {
        if (_byId.TryGetValue(id, out var member))
            return member;
        if (_order.Count == Capacity)
            _byId.Remove(_order.Dequeue());

        _order.Enqueue(id);
        return _byId[id] = new Acquaintance();
    }

    private sealed class Acquaintance
    {
        public ulong Count { get; set; }

        public string Address { get; set; } = "";

        public bool AwaitsConfirmation { get; set; }
    }
}
