namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>Reads and writes churn as <c>SESSION[,DOWNTIME[,SHAPE]]</c>, in seconds.</summary>
internal static class ChurnText
{
    public const string Allowed = "SESSION[,DOWNTIME[,SHAPE]] with SESSION 1 s or more, DOWNTIME 0 s or more, SHAPE 0.2 to 10; or none";
    private static readonly TimeSpan UsualDowntime = TimeSpan.FromSeconds(60);
    private static readonly NumberRange Shapes = new(0.2, 10);

    public static ChurnOptions? Read(string text) => text.Split(',') switch
    {
        [var session] => Read(NumberText.ReadSeconds(session), UsualDowntime, shape: 1),
        [var session, var downtime] => Read(NumberText.ReadSeconds(session), NumberText.ReadSeconds(downtime), shape: 1),
        [var session, var downtime, var shape] =>
            Read(NumberText.ReadSeconds(session), NumberText.ReadSeconds(downtime), NumberText.Read(shape)),
        _ => null,
    };

    public static string Write(ChurnOptions churn) =>
        $"{NumberText.Write(churn.MeanSession.TotalSeconds)},{NumberText.Write(churn.MeanDowntime.TotalSeconds)},"
        + NumberText.Write(churn.Shape);

    public static bool IsAllowed(ChurnOptions churn) =>
        churn.MeanSession >= TimeSpan.FromSeconds(1) && NumberRange.Seconds.ContainsSeconds(churn.MeanSession)
        && NumberRange.Seconds.ContainsSeconds(churn.MeanDowntime)
        && Shapes.Contains(churn.Shape);

    private static ChurnOptions? Read(TimeSpan? session, TimeSpan? downtime, double? shape) =>
        session is { } stay && downtime is { } away && shape is { } form ? new ChurnOptions(stay, away) { Shape = form } : null;
}

/// <summary>Reads and writes partitions as <c>0.5@1000+60000</c> or <c>0.5@1000+60000,oneway</c>, in milliseconds.</summary>
internal static class PartitionText
{
    public const string Allowed = "P@START+LENGTH[,oneway] with P above 0 and below 1, START 0 ms or later, LENGTH above 0 ms; or none";
    private const string OneWay = ",oneway";

    public static PartitionOptions? Read(string text)
    {
        var oneWay = text.EndsWith(OneWay, StringComparison.Ordinal);
        var cut = oneWay ? text[..^OneWay.Length] : text;
        return cut.Split('@') is [var share, var when] && when.Split('+') is [var start, var length]
            && NumberText.ReadShare(share) is { } part
            && NumberText.ReadMilliseconds(start) is { } begin && NumberText.ReadMilliseconds(length) is { } span
                ? new PartitionOptions(part, begin, span) { IsOneWay = oneWay }
                : null;
    }

    public static string Write(PartitionOptions partition) =>
        $"{NumberText.Write(partition.Share)}@{NumberText.Write(partition.Start.TotalMilliseconds)}+"
        + $"{NumberText.Write(partition.Length.TotalMilliseconds)}{(partition.IsOneWay ? OneWay : "")}";

    public static bool IsAllowed(PartitionOptions partition) =>
        partition.Share is > 0 and < 1
        && NumberRange.Seconds.ContainsSeconds(partition.Start)
        && partition.Length > TimeSpan.Zero && NumberRange.Seconds.ContainsSeconds(partition.Length);
}

/// <summary>Reads and writes slow peers, such as <c>0.1@5</c> for a tenth of the peers that is five times slower.</summary>
internal static class SlowPeersText
{
    public const string Allowed = "P@FACTOR with P 0 to 1 and FACTOR 1 to 1000; or none";
    private static readonly NumberRange Shares = new(0, 1);
    private static readonly NumberRange Factors = new(1, 1000);

    public static SlowPeerOptions? Read(string text) =>
        text.Split('@') is [var share, var factor] && NumberText.ReadShare(share) is { } part && NumberText.Read(factor) is { } times
            ? new SlowPeerOptions(part, times)
            : null;

    public static string Write(SlowPeerOptions slow) => $"{NumberText.Write(slow.Share)}@{NumberText.Write(slow.Factor)}";

    public static bool IsAllowed(SlowPeerOptions slow) => Shares.Contains(slow.Share) && Factors.Contains(slow.Factor);
}

/// <summary>Reads and writes slow lines, such as <c>0.2@50KB</c> for a fifth of the peers with 50,000 bytes a second.</summary>
internal static class SlowLinesText
{
    public const string Allowed = "P@BYTES with P 0 to 1 and BYTES 1 or more; or none";
    private static readonly NumberRange Bandwidths = new(1, 1_000_000_000_000) { IsByteCount = true };

    public static SlowLineOptions? Read(string text) =>
        text.Split('@') is [var share, var bytes] && NumberText.ReadShare(share) is { } part && Bandwidths.ReadWhole(bytes) is { } bandwidth
            ? new SlowLineOptions(part, bandwidth)
            : null;

    public static string Write(SlowLineOptions slow) => $"{NumberText.Write(slow.Share)}@{NumberText.Write(slow.Bandwidth)}";

    public static bool IsAllowed(SlowLineOptions slow) => slow.Share is >= 0 and <= 1 && Bandwidths.Contains(slow.Bandwidth);
}

/// <summary>
/// Reads and writes hostile peers, such as <c>0.2</c> for a fifth of the peers with the default behaviours, or <c>0.2@drop+lie</c>.
/// </summary>
internal static class HostileText
{
    public const string Allowed =
        "P[@CONDUCT] with P 0 to 0.9 and CONDUCT one or more of drop, delay, claim, lie and crowd, joined by +; or none";
    private static readonly NumberRange Shares = new(0, 0.9);
    private static readonly HostileConduct DefaultConduct = new HostileOptions(Share: 0).Conduct;

    public static HostileOptions? Read(string text) => text.Split('@') switch
    {
        [var share] when NumberText.ReadShare(share) is { } part => new HostileOptions(part),
        [var share, var conduct] when NumberText.ReadShare(share) is { } part && ReadConduct(conduct) is { } what =>
            new HostileOptions(part, what),
        _ => null,
    };

    public static string Write(HostileOptions hostile) =>
        NumberText.Write(hostile.Share)
        + (hostile.Conduct == DefaultConduct ? "" : $"@{string.Join('+', Parts(hostile.Conduct).Select(EnumText.Write))}");

    public static bool IsAllowed(HostileOptions hostile) =>
        Shares.Contains(hostile.Share) && hostile.Conduct != 0 && (hostile.Conduct & ~(DefaultConduct | HostileConduct.Crowd)) == 0;

    private static IEnumerable<HostileConduct> Parts(HostileConduct conduct) =>
        Enum.GetValues<HostileConduct>().Where(part => conduct.HasFlag(part));

    private static HostileConduct? ReadConduct(string text)
    {
        HostileConduct conduct = 0;
        foreach (var name in text.Split('+'))
        {
            if (EnumText.Read<HostileConduct>(name) is not { } part)
                return null;

            conduct |= part;
        }

        return conduct;
    }
}

/// <summary>Reads and writes spans of time as <c>A..B</c>, in milliseconds.</summary>
internal static class WindowText
{
    public static TimeWindow? Read(string text) =>
        text.Split("..") is [var from, var to]
        && NumberText.ReadMilliseconds(from) is { } begin
        && NumberText.ReadMilliseconds(to) is { } end
            ? new TimeWindow(begin, end)
            : null;

    public static string Write(TimeWindow window) =>
        $"{NumberText.Write(window.From.TotalMilliseconds)}..{NumberText.Write(window.To.TotalMilliseconds)}";

    public static bool IsAllowed(TimeWindow window) =>
        NumberRange.Seconds.ContainsSeconds(window.From) && NumberRange.Seconds.ContainsSeconds(window.To) && window.From <= window.To;
}
