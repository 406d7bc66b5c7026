namespace HyperToken.Operations;

/// <summary>The file of a certificate, and the time in which it is valid.</summary>
internal sealed record CertificateDates(string Path, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    private static readonly TimeSpan WarningTime = TimeSpan.FromDays(14);

    /// <summary>
    /// Describes an expired or expiring certificate; null otherwise. A short-lived certificate causes no warning until the last quarter of
    /// its validity.
    /// </summary>
    public string? ProblemAt(DateTimeOffset now)
    {
        var left = NotAfter - now;
        var state = left <= TimeSpan.Zero ? $"has expired at {NotAfter:u}, so clients and peers refuse it"
            : left < WarningTime && left < (NotAfter - NotBefore) / 4 ? $"expires at {NotAfter:u}"
            : null;
        return state is null ? null : $"Its certificate {state}. Replace {Path} and its key; no restart is needed.";
    }
}
