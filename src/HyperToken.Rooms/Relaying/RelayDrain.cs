using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>A relay's part in its node's life cycle: it measures the rooms and the removed users, and gives up its share.</summary>
internal sealed class RelayDrain(
    RelaySettings settings, PresencePublisher presence, RemoteRelayList relays, RoomHomes homes, RemovedUsers removedUsers,
    RelayStartup start, SyncQueue syncs, LetterSender letters, ClientList clients, PageMover mover)
{
    public static readonly KeptKind[] Kinds = [KeptKind.Rooms, KeptKind.RemovedUsers];

    /// <summary>The time for which a folder has to work again. Each change moves rooms, and a nearly full disk fails on and off.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromSeconds(30);

    /// <summary>A relay that has been silent for longer is not stalled, so a stop does not wait for it.</summary>
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(30);

    private bool _isFolderFailing;
    private Instant _probationEndsAt;

    public bool IsDraining => presence.Profile.IsDraining;

    /// <summary>Whether the host's last attempt to save the removed users has failed.</summary>
    public bool AreRemovalsUnsaved { private get; set; }

    /// <summary>Whether the relays that stay have all rooms of this one, so that they need not expect it back.</summary>
    public bool HasHandedOver => homes.IsSettled
        && (homes.Placement.Staying.Any() || !homes.Archive.Codes.Any())
        && (IsDraining || Math.Max(relays.Count + 1, homes.Unmet.Spread) <= RoomPlacement.HomeCount);

    /// <inheritdoc cref="RoomPlacement.Version"/>
    public long ViewVersion => homes.Placement.Version;

    private bool IsStarting => start.IsJoining || start.IsSynchronizing;

    public void SetDraining(bool isDraining)
    {
        if (isDraining == IsDraining)
            return;

        presence.AnnounceLeaving(isDraining);
        relays.OnOwnRoleChanged();
        mover.SetDraining(isDraining);
    }

    /// <summary>A relay whose folder fails ranks as one without a folder, so that another one becomes the home of its rooms.</summary>
    public void SetFolderFailing(bool isFailing, Instant now)
    {
        _isFolderFailing = isFailing;
        _probationEndsAt = isFailing ? now + Probation : _probationEndsAt;
        var offersFolder = now >= _probationEndsAt;
        if (offersFolder == presence.Profile.HasFolder)
            return;

        presence.Profile.HasFolder = offersFolder;
        presence.Profile.HasFailedFolder = !offersFolder;
        relays.OnOwnRoleChanged();
    }

    public Holding[] Measure(Instant now) =>
        settings.HasRooms ? [MeasureRooms(now), MeasureRemovedUsers(now)] : [MeasureRemovedUsers(now)];

    /// <summary>A relay whose folder has failed lately saves its rooms too, but one without a folder may outrank it.</summary>
    private static bool SaveEveryRoom(RemoteRelay[] staying) =>
        Array.Exists(staying, relay => relay.Profile!.HasFolder) || Array.TrueForAll(staying, relay => relay.Profile!.HasFailedFolder);

    private Holding MeasureRooms(Instant now)
    {
        RemoteRelay[] staying = [.. homes.Placement.Staying];
        var kept = staying is [] ? homes.Archive.Codes.Count() : homes.HandOver.UnsettledCount;
        var holding = new Holding(KeptKind.Rooms)
        {
            Path = settings.FolderPath,
            IsDraining = IsDraining,
            LastCopies = staying is [] ? kept : homes.HandOver.UncopiedCount,
            Unsaved = _isFolderFailing ? homes.Archive.UnsavedCount : 0,
            Progress = homes.HandOver.Progress,
            Partners = [.. ListPartners()],
            NeededBecause = homes.Unmet.MayExist ? UnmetRelays.Cause : null,
            Doubt = homes.Missing.DescribeGivenUp() ?? homes.Admission.DescribeDoubt(),
            Successors = staying is [] ? Successors.None
                : SaveEveryRoom(staying) || !homes.Archive.Codes.Any() ? Successors.Some
                : Successors.InMemory,
        };

        // When a relay that stops has closed its connections, their last writes may still be queued.
        if (IsDraining)
        {
            var isMoving = staying is not [] && (!homes.IsSettled || (clients.Count == 0 && !letters.IsIdle));
            var stalled = holding.Successors == Successors.None && kept > 0 ? FindStalled(now) : null;
            return holding with
            {
                Missing = kept,
                PagesToMove = mover.Remaining,
                IsCounting = homes.Archive.IsListing || (kept > 0 ? start.IsSynchronizing : isMoving),
                SilentNode = stalled?.Name,
                Successors = stalled is null ? holding.Successors : Successors.Some,
            };
        }

        // An orchestrator stops the next relay as soon as this one is ready, so the rooms of all relays count.
        RemoteRelay[] unsettled = [.. homes.Placement.Unsettled];
        return holding with
        {
            Missing = (staying is [] ? 0 : kept) + unsettled.Sum(relay => relay.Profile!.UnsettledRooms),
            IsCounting = IsStarting || unsettled is not [] || (staying is not [] && homes.Archive.IsListing),
            SilentNode = homes.Missing.Expected.FirstOrDefault(relay => relay.Rooms == AbsentRooms.Unknown)?.Name
                ?? (homes.Unmet.IsNetworkSilent && !start.IsSynchronizing ? "the peer through which it has joined" : null),
        };
    }

    /// <summary>A stalled relay keeps its links open, so a relay without links has nobody to wait for.</summary>
    private MissingRelay? FindStalled(Instant now) =>
        start.IsAlone ? null : homes.Missing.Expected.FirstOrDefault(relay => relay.HasTimedOut && now < relay.Since + LongestStall);

    /// <summary>If the rooms of a missing relay were copied, the relays that have them now report their own missing copies.</summary>
    private IEnumerable<Partner> ListPartners()
    {
        var silent = homes.Missing.Needed.Select(relay => new Partner(relay.Name, relay.Prefix, IsSilent: true));
        var heard = homes.Placement.Others.Where(relay => relay.Profile is { HasNoRooms: false, AnswersStatus: true });
        return silent.Concat(heard.Select(relay => new Partner(relay.Name, relay.Id.Prefix, IsSilent: false)));
    }

    private Holding MeasureRemovedUsers(Instant now)
    {
        RemoteRelay[] staying = [.. relays.All.Where(relay => relay.Profile?.IsDraining != true)];
        var isCopied = Array.Exists(
            staying, relay => relay.Profile?.Removals == removedUsers.Hash || relay.FetchedRemovals == removedUsers.Hash);
        var lastCopies = isCopied ? 0 : removedUsers.CountRefused(now);
        return new Holding(KeptKind.RemovedUsers)
        {
            Path = settings.FolderPath,
            Unsaved = AreRemovalsUnsaved ? lastCopies : 0,
            IsDraining = IsDraining,
            IsCounting = !IsDraining && (IsStarting || !syncs.IsIdle),
            Missing = IsDraining ? lastCopies : 0,
            LastCopies = lastCopies,
            Successors = staying is [] ? Successors.None : Successors.Some,
        };
    }
}
