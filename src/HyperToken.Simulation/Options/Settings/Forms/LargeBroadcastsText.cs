namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>Reads and writes large broadcasts, such as <c>1000000@10</c> for a megabyte in every tenth broadcast.</summary>
internal static class LargeBroadcastsText
{
    private static readonly NumberRange Sizes = new(1, SimulationOptions.MaxSize) { IsByteCount = true };
    private static readonly NumberRange Intervals = new(2, 100_000);

    public static readonly string Allowed = $"SIZE@N with SIZE {Sizes} and N {Intervals}; or none";

    public static LargeBroadcastOptions? Read(string text) =>
        text.Split('@') is [var size, var every]
        && Sizes.ReadWhole(size) is { } bytes
        && Intervals.ReadWhole(every) is { } distance
            ? new LargeBroadcastOptions((int)bytes, (int)distance)
            : null;

    public static string Write(LargeBroadcastOptions large) => $"{NumberText.Write(large.Size)}@{NumberText.Write(large.Every)}";

    public static bool IsAllowed(LargeBroadcastOptions large) => Sizes.Contains(large.Size) && Intervals.Contains(large.Every);
}
