using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Status;

/// <summary>Writes and reads the life cycle in a <see cref="NodeStatus"/>.</summary>
internal static class LifeCycleStatus
{
    private const int MaxFailureLength = 400;

    public static StatusLifeCycle Write(LifeCycleReport report) => new()
    {
        Stage = (uint)report.Stage,
        Holdings = { report.Holdings.Select(Write) },
        Failure = Truncate(report.Failure ?? ""),
    };

    /// <summary>Leaves out what a later release may have added. Returns null if the stage is unknown.</summary>
    public static LifeCycleReport? Read(StatusLifeCycle? wire)
    {
        if (wire is null || !Enum.IsDefined((LifeStage)wire.Stage))
            return null;

        var holdings = wire.Holdings.Select(Read).Where(each => Enum.IsDefined(each.Kind)).DistinctBy(each => each.Kind);
        return new LifeCycleReport((LifeStage)wire.Stage, [.. holdings])
        {
            Failure = wire.Failure.Length > 0 ? Truncate(wire.Failure) : null,
        };
    }

    private static StatusHolding Write(Holding holding) => new()
    {
        Kind = (uint)holding.Kind,
        IsCounting = holding.IsCounting,
        Missing = (ulong)holding.Missing,
        LastCopies = (ulong)holding.LastCopies,
        HasSuccessors = holding.Successors != Successors.None,
    };

    private static Holding Read(StatusHolding wire) => new((KeptKind)wire.Kind)
    {
        IsCounting = wire.IsCounting,
        Missing = long.CreateSaturating(wire.Missing),
        LastCopies = long.CreateSaturating(wire.LastCopies),
        Successors = wire.HasSuccessors ? Successors.Some : Successors.None,
    };

    private static string Truncate(string text) => text[..Math.Min(text.Length, MaxFailureLength)];
}
