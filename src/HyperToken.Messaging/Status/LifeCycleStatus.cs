using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Status;

/// <summary>Writes and reads the life cycle in a <see cref="NodeStatus"/>.</summary>
internal static class LifeCycleStatus
{
    private const int MaxTextLength = 400, MaxPartners = 8;

    public static StatusLifeCycle Write(LifeCycleReport report) => new()
    {
        Stage = (uint)report.Stage,
        Holdings = { report.Holdings.Select(Write) },
        Failure = Truncate(report.Failure ?? ""),
        Partners = { report.Partners.Distinct().OrderByDescending(partner => partner.IsSilent).Take(MaxPartners).Select(Write) },
        Doubts = { report.Doubts.Select(Truncate) },
    };

    /// <summary>Leaves out unknown values. Returns null if the stage is unknown.</summary>
    public static LifeCycleReport? Read(StatusLifeCycle? wire)
    {
        if (wire is null || !Enum.IsDefined((LifeStage)wire.Stage))
            return null;

        var holdings = wire.Holdings.Select(Read).Where(each => Enum.IsDefined(each.Kind)).DistinctBy(each => each.Kind);
        return new LifeCycleReport((LifeStage)wire.Stage, [.. holdings])
        {
            Failure = TruncateOrNull(wire.Failure),
            Members = [.. wire.Partners.Take(MaxPartners).Select(each => new Partner(Truncate(each.Name), each.Prefix, each.IsSilent))],
            Doubts = [.. wire.Doubts.Take(Enum.GetValues<KeptKind>().Length).Select(Truncate)],
        };
    }

    private static StatusPartner Write(Partner partner) =>
        new() { Name = Truncate(partner.Name), Prefix = partner.Prefix, IsSilent = partner.IsSilent };

    private static StatusHolding Write(Holding holding) => new()
    {
        Kind = (uint)holding.Kind,
        IsCounting = holding.IsCounting || holding.SilentNode is not null,
        Missing = (ulong)holding.Missing,
        PagesToMove = (uint)holding.PagesToMove,
        LastCopies = (ulong)holding.LastCopies,
        HasSuccessors = holding.Successors != Successors.None,
        SilentNode = Truncate(holding.SilentNode ?? ""),
        NeededBecause = Truncate(holding.NeededBecause ?? ""),
    };

    private static Holding Read(StatusHolding wire) => new((KeptKind)wire.Kind)
    {
        IsCounting = wire.IsCounting,
        Missing = long.CreateSaturating(wire.Missing),
        PagesToMove = int.CreateSaturating(wire.PagesToMove),
        LastCopies = long.CreateSaturating(wire.LastCopies),
        Successors = wire.HasSuccessors ? Successors.Some : Successors.None,
        SilentNode = TruncateOrNull(wire.SilentNode),
        NeededBecause = TruncateOrNull(wire.NeededBecause),
    };

    private static string Truncate(string text) => text[..Math.Min(text.Length, MaxTextLength)];

    private static string? TruncateOrNull(string text) => text.Length > 0 ? Truncate(text) : null;
}
