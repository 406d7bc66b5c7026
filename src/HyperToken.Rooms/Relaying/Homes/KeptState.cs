using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Describes a state that outlives its room's last member. Its bytes are those that it takes in memory.</summary>
internal readonly record struct KeptState(ulong Fingerprint, int Bytes, int Characters, TimeSpan Retention, Instant ExpiresAt)
{
    public StampRange Stamps { get; private init; }

    /// <inheritdoc cref="Room.IsDormant"/>
    public bool IsDormant { get; private init; }

    public static KeptState Of(Room room) =>
        Of(room.Code, room.State, room.StateRetention, room.ExpiresAt) with { IsDormant = room.IsDormant };

    /// <summary>Describes a file. Its retention restarts, because no clock reliably tells how long the relay was down.</summary>
    public static KeptState Of(RoomWrites file, Instant now)
    {
        var state = new RoomState();
        var retention = Room.RetentionFromMilliseconds(file.KeepMs);
        foreach (var entry in file.Entries)
            state.Set(entry);

        state.Include(StampRange.Of(file.Stamps));
        return Of(file.Room, state, retention, now + retention) with { IsDormant = true };
    }

    private static KeptState Of(string code, RoomState state, TimeSpan retention, Instant expiresAt) =>
        new(Room.FingerprintOf(code, state, retention), (int)state.Bytes + Room.Overhead, (int)state.Characters, retention, expiresAt)
        {
            Stamps = state.Stamps,
        };
}
