using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>Counts how much of a keeper is in use, and by whom, and decides whether a further claim fits.</summary>
internal sealed class ClaimAccounts(ClaimSettings settings)
{
    /// <summary>Once a keeper is over half full, one address gets this part of it.</summary>
    public const int Shares = 16;

    /// <summary>
    /// From here on, a keeper that has caught up takes nothing from other keepers. One address could otherwise give each keeper other
    /// claims, and have them fill each other.
    /// </summary>
    public const double NearlyFull = 0.8;

    /// <summary>A full keeper has this part of its capacity in reserve for second claims, which prove a contradiction.</summary>
    private const int Reserve = 32;

    private readonly Dictionary<SourceId, Usage> _bySource = [];

    /// <summary>Null unless the operator has limited authors, because it grows with their number.</summary>
    private readonly Dictionary<ulong, Usage>? _byAuthor =
        settings is { MaxClaimsOfAuthor: int.MaxValue, MaxBytesOfAuthor: long.MaxValue } ? null : [];

    public long Keys { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The total length of claims that the settings and the disk allow.</summary>
    public long Capacity { get; private set; } = settings.MaxBytes;

    /// <summary>The part of the keeper that is in use. It can exceed 1, for example after a limit was lowered.</summary>
    public double Fill => PartOf(Keys, Bytes);

    /// <summary>The total length of the claims for new keys that still fit. It is 0 as soon as a long claim would not.</summary>
    public long Room => Keys < settings.MaxKeys && Capacity - Bytes >= Math.Min(Claim.MaxLength, settings.MaxBytes / 2)
        ? Capacity - Bytes
        : 0;

    public void SetFreeBytes(long free) => Capacity = Bytes + Math.Min(free, settings.MaxBytes - Bytes);

    /// <summary>Adds (1) or removes (-1) all claims of a key.</summary>
    public void Tally(ClaimRow[] rows, int sign)
    {
        Keys += rows is [] ? 0 : sign;
        foreach (var row in rows)
        {
            Bytes += sign * row.Length;
            Tally(_bySource, row.Source, row.Length, sign);
            if (_byAuthor is not null)
                Tally(_byAuthor, row.AuthorPrefix, row.Length, sign);
        }
    }

    /// <summary>Returns why a claim of some length does not fit, or null if it does.</summary>
    public ClaimOutcome? Check(int length, bool isNewKey, Sender sender)
    {
        if (isNewKey ? length > Room : Bytes + length > Capacity + (Capacity / Reserve))
            return ClaimOutcome.Full;
        if (!settings.SharesByAddress || sender.Source == SourceId.None || Fill <= 0.5)
            return null;

        var used = _bySource.GetValueOrDefault(sender.Source);
        var isOverShare = PartOf(used.Claims, used.Bytes) >= 1.0 / sender.Shares
            || (sender is { IsKeeper: true, FillsNewcomer: false } && Fill >= NearlyFull);
        return isOverShare ? ClaimOutcome.OverShare : null;
    }

    /// <summary>Whether some further claims and bytes would exceed an author's limits.</summary>
    public bool IsAuthorAtLimit(in PeerId author, int claims, int bytes) => _byAuthor?.GetValueOrDefault(author.Prefix) is { } used
        && (used.Claims + claims > settings.MaxClaimsOfAuthor || used.Bytes + bytes > settings.MaxBytesOfAuthor);

    private static void Tally<TOwner>(Dictionary<TOwner, Usage> accounts, TOwner owner, int length, int sign)
        where TOwner : notnull
    {
        var used = accounts.GetValueOrDefault(owner);
        if (used.Claims + sign == 0)
            accounts.Remove(owner);
        else
            accounts[owner] = new Usage(used.Claims + sign, used.Bytes + (sign * length));
    }

    private double PartOf(long keys, long bytes) =>
        Capacity <= 0 ? 1 : Math.Max((double)keys / settings.MaxKeys, (double)bytes / Capacity);

    private readonly record struct Usage(long Claims, long Bytes);
}

/// <summary>Who brings a claim to a keeper.</summary>
/// <param name="Source">Its address.</param>
/// <param name="IsKeeper">Whether it passes on a claim that the network has already accepted.</param>
/// <param name="Shares">The address may fill one in this many parts of the keeper.</param>
internal readonly record struct Sender(SourceId Source, bool IsKeeper = false, int Shares = ClaimAccounts.Shares)
{
    /// <summary>Whether the keeper has yet to catch up, for which it needs every claim.</summary>
    public bool FillsNewcomer { get; init; }
}
