using HyperToken.Common;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>Tells the operator before a relay has to refuse rooms, while it opens them provisionally, and about its folder.</summary>
internal static class RoomWarnings
{
    public static void Check(DiskState folder, LimitLog log)
    {
        if (folder.IsShared)
            log.WarnOf("shared room folder", folder.SharingWarning);
        if (folder.Hangs)
            log.WarnOf("room folder hangs", $"{folder.Fault} Changes of rooms stay in memory meanwhile.");
    }

    public static void Check(RelayComponent relay, LimitLog log)
    {
        var budget = relay.Rooms.Budget;
        var homes = relay.Homes;
        WarnIf(budget.WasScarce, "Rooms need over 80 % of hypertoken.relay.room.memory, or kept states over 80 % of their half. At the "
            + "limit, pages and writes are refused. Add relays or memory, or give each relay a folder for rooms.");
        WarnIf(homes.Archive.IsNearlyFull, "Kept states need over 80 % of hypertoken.relay.room.folder-size. Beyond it they fill the "
            + "memory, and then writes are refused. Add relays, or raise the limit.");
        WarnIf(homes.Open.IsNearlyFull, "This relay has over 80 % of the rooms open that it can. It refuses further ones. Add relays.");
        WarnOfMissingRelays(homes, log);
        WarnOfOutdatedRelay(relay.Outdated, log);
        WarnIf(homes.Obsolete.MayHaveErasedRooms, $"Over {EndTable.Capacity} rooms were erased before this relay started, and the "
            + "earliest erasures are forgotten. If its folder is older than those, it may bring such rooms back.");
        WarnIf(homes.Saves.HasLackedFolder, SaveEchoes.NoFolder);
        budget.WasScarce = false;
        homes.Saves.HasLackedFolder = false;
        homes.Obsolete.MayHaveErasedRooms = false;

        void WarnIf(bool holds, string message)
        {
            if (holds)
                log.WarnOf(kind: message, message);
        }
    }

    private static void WarnOfOutdatedRelay(OutdatedRelays outdated, LimitLog log)
    {
        if (outdated.LastIgnored is not { } id)
            return;

        outdated.LastIgnored = null;
        log.WarnOf("outdated relay", $"The relay {id.ShortId} is too old, so this one ignores it and its clients. "
            + "Update it to 0.2.0-alpha.0.1566, commit 9c241c00, first; see docs/recipes/update.md.");
    }

    private static void WarnOfMissingRelays(RoomHomes homes, LimitLog log)
    {
        // The first minute of a new network is no cause for alarm.
        var areRelaysMissing = homes.Missing.Expected.Any() || homes.Unmet.AreKnownToExist;
        if (homes.Admission.HasOpenedInDoubt && areRelaysMissing && homes.Admission.DescribeDoubt() is { } doubt)
            log.WarnOf("provisional rooms", $"{doubt} They may be empty or stale, and their changes yield to what the others have.");
        if (homes.Missing.HasGivenUp && homes.Missing.DescribeGivenUp() is { } warning)
            log.WarnOf("missing relays", warning);

        homes.Admission.HasOpenedInDoubt = false;
        homes.Missing.HasGivenUp = false;
    }
}
