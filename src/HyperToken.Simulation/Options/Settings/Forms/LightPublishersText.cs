namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>Reads and writes light publishers, such as <c>50@0.2</c> for 50 peers that each publish every five seconds.</summary>
internal static class LightPublishersText
{
    private static readonly NumberRange Counts = new(1, 1_000);
    private static readonly NumberRange Rates = new(0.001, 100);

    public static readonly string Allowed = $"N@R with N {Counts} and R {Rates}; or none";

    public static LightPublisherOptions? Read(string text) =>
        text.Split('@') is [var count, var rate]
        && Counts.ReadWhole(count) is { } peers
        && NumberText.Read(rate) is { } perSecond
        && Rates.Contains(perSecond)
            ? new LightPublisherOptions((int)peers, perSecond)
            : null;

    public static string Write(LightPublisherOptions light) => $"{NumberText.Write(light.Count)}@{NumberText.Write(light.Rate)}";

    public static bool IsAllowed(LightPublisherOptions light) => Counts.Contains(light.Count) && Rates.Contains(light.Rate);
}
