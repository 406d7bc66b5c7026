namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>Reads and writes a group of publishers, such as <c>50@0.2</c> for 50 peers that each publish every five seconds.</summary>
internal static class PublishersText
{
    private static readonly NumberRange Counts = new(1, 1_000);
    private static readonly NumberRange Rates = new(0.001, 100);

    public static readonly string Allowed = $"N@R with N {Counts} and R {Rates}; or none";

    public static (int Count, double Rate)? Read(string text) =>
        text.Split('@') is [var count, var rate]
        && Counts.ReadWhole(count) is { } peers
        && NumberText.Read(rate) is { } perSecond
        && Rates.Contains(perSecond)
            ? ((int)peers, perSecond)
            : null;

    public static string Write(int count, double rate) => $"{NumberText.Write(count)}@{NumberText.Write(rate)}";

    public static bool IsAllowed(int count, double rate) => Counts.Contains(count) && Rates.Contains(rate);
}
