using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Overlay.Tests.Relaying;

public sealed class ProvisionalStampTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(RoomState.MaxTombstones)]
    public void Provisional_deletions_should_outweigh_the_old_values_that_other_copies_still_have(int earlierDeletions)
    {
        var state = new RoomState();
        StateEntry[] values = [.. Enumerable.Range(1, 10).Select(key => new StateEntry { Key = $"old {key}", Value = "1", Stamp = key })];
        Array.ForEach(values, state.Set);
        for (var key = 0; key < earlierDeletions; key++)
            state.Set(new StateEntry { Key = $"deleted {key}", Stamp = 100 + key });

        foreach (var value in values)
            state.Set(new StateEntry { Key = value.Key, Stamp = state.ProvisionalStamp(value.Key, "", newKeyStamp: 0.5) });

        Assert.DoesNotContain(values, state.IsNewer);
    }
}
