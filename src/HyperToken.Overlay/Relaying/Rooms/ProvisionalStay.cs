using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// A member's time in a <see cref="OpenRoom.IsProvisional">provisional room</see>. Its writes get a
/// <see cref="RoomState.ProvisionalStamp"/>. Current clients choose it themselves, so that no copy of a write ever has another. An earlier
/// <c>hypertoken.js</c> knows only its clock, so the relay replaces that stamp, and corrects the pages afterwards.
/// </summary>
internal sealed class ProvisionalStay(EnterRequest enter, DateTimeOffset enteredAt)
{
    private const string Correction = "The relay may lack the room's state, so this change is provisional.";

    private readonly bool _hasReconnected = enter.Positions is not null;
    private readonly double _enteredAtStamp = enteredAt.ToUnixTimeMilliseconds();

    /// <summary>The stamp with which the member creates a key.</summary>
    public double NewKeyStamp { get; } = RoomState.NewKeyStamp(enteredAt);

    private bool StampsByClock { get; } = !enter.KnowsProvisional;

    /// <summary>Ends the stays of a room's members, after they have received the state that has arrived so far.</summary>
    public static void EndAll(Room room)
    {
        room.News.Flush();
        var notice = RoomNotices.ProvisionalEnded();
        foreach (var client in room.OwnClients.Where(client => client.ProvisionalStay is not null))
        {
            client.ProvisionalStay = null;
            client.Send(notice, Urgency.Certain);
        }
    }

    /// <summary>
    /// Makes pages replace their copies of restamped entries, which they would otherwise take to the next relay. The author is not the only
    /// one with a copy, because it also sends its writes directly. A refusal is the only message for which a page lowers a stamp.
    /// </summary>
    public static void CorrectPages(Room room, IReadOnlyCollection<StateEntry> originals)
    {
        var notice = RoomNotices.WritesRefused(Correction, originals, room.State.CurrentEntriesFor(originals));
        foreach (var client in room.OwnClients.Where(client => client.ProvisionalStay is { StampsByClock: true }))
            client.Send(notice, Urgency.Certain);
    }

    /// <summary>Gives provisional stamps to the entries that need one.</summary>
    /// <returns>The entries that were replaced in the array.</returns>
    public List<StateEntry> Restamp(StateEntry[] entries, RoomState state)
    {
        List<StateEntry> originals = [];
        for (var i = 0; i < entries.Length; i++)
        {
            var entry = entries[i];
            if (!StampsByClock || !state.IsNewer(entry) || WasBroughtAlong(entry) || ChangesEstablishedValue(entry, state.Find(entry.Key)))
                continue;

            originals.Add(entry);
            entries[i] = new StateEntry(entry) { Stamp = state.ProvisionalStamp(entry.Key, entry.Value, NewKeyStamp) };
        }

        return originals;
    }

    /// <summary>Such a write is no default. It keeps its stamp, because the page would report the correction as an error.</summary>
    private static bool ChangesEstablishedValue(StateEntry entry, StateEntry? known) =>
        known is { Stamp: >= RoomState.MinClockStamp, Value: not ("" or "null") } && known.Value != entry.Value;

    /// <summary>A page that reconnects resends the entries that the relay lacks. They may be the network's latest.</summary>
    private bool WasBroughtAlong(StateEntry entry) => _hasReconnected && entry.Stamp < _enteredAtStamp;
}
