using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>A member's writes to its room's state, which wait for the validator.</summary>
internal sealed class WriteSubmission(RelayClient client, ClientMessage message, StateEntry[] entries, RoomState state)
    : Submission(client, message)
{
    /// <summary>The latest write of each key, unless the room has a later one. The others would change nothing.</summary>
    public IReadOnlyList<SubmittedWrite> Writes { get; } =
    [
        .. entries
            .Where(state.IsNewer)
            .GroupBy(entry => entry.Key)
            .Select(sameKey => new SubmittedWrite(sameKey.MaxBy(entry => entry.Stamp)!, state.Find(sameKey.Key)?.Value ?? "")),
    ];

    public StateEntry[] Accepted => [.. Writes.Where(write => write.IsAccepted).Select(write => write.Entry)];

    public ILookup<string, StateEntry> RefusedByReason =>
        Writes.Where(write => !write.IsAccepted).ToLookup(write => write.Reason, write => write.Entry);
}

/// <summary>A change of one key.</summary>
internal sealed class SubmittedWrite(StateEntry entry, string currentValue) : SubmittedItem
{
    public StateEntry Entry => entry;

    /// <summary>The JSON that the key had when the write arrived, or empty.</summary>
    public string CurrentValue => currentValue;
}
