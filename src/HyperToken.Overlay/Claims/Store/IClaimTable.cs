using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>Where one keeper's claims are: in memory, or in a file. A file's methods are called only inside a transaction.</summary>
internal interface IClaimTable
{
    bool IsOnDisk { get; }

    /// <summary>The total length of further claims for which the disk has space.</summary>
    long FreeBytes { get; }

    /// <summary>The earliest expiry of a claim in Unix seconds, or null if there is no claim.</summary>
    long? EarliestExpiry { get; }

    /// <summary>The keepers that the peer last knew, or null if it has saved none, or has lost claims since.</summary>
    IReadOnlyCollection<PeerId>? Neighbours { get; set; }

    /// <summary>The authors whose claims an operator has deleted.</summary>
    IReadOnlyCollection<PeerId> BannedAuthors { get; set; }

    /// <summary>Runs some work. If this returns, all its changes survive a crash of the machine. If it throws, none is made.</summary>
    void Transact(Action work);

    /// <summary>Returns the claims of a key, oldest first, including expired ones. Damaged ones are left out.</summary>
    StoredClaim[] Find(in PeerId key, out bool isDamaged);

    void Replace(in PeerId key, StoredClaim[] claims);

    /// <summary>Lists the claims from one key to another, inclusive and in ascending order. Do not write before it has ended.</summary>
    IEnumerable<ClaimRow> Scan(PeerId first, PeerId last);

    /// <summary>Returns some keys with a claim that has expired at a time, in Unix seconds.</summary>
    PeerId[] FindExpired(long time, int limit);
}

/// <param name="Claim">The claim.</param>
/// <param name="Source">The address whose share it uses.</param>
internal readonly record struct StoredClaim(Claim Claim, SourceId Source)
{
    public ClaimRow Row => new(Claim.Key, Claim.Tag, Claim.Length, Claim.Author.Prefix, Source);
}

/// <summary>What a keeper needs to know of a claim to account for it, and to compare it with other keepers.</summary>
internal readonly record struct ClaimRow(PeerId Key, ClaimTag Tag, int Length, ulong AuthorPrefix, SourceId Source);
