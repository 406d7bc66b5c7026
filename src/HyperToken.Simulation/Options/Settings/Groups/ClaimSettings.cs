using HyperToken.Simulation.Options.Settings.Forms;

namespace HyperToken.Simulation.Options.Settings.Groups;

/// <summary>The settings for claims before the broadcasts.</summary>
internal static class ClaimSettings
{
    /// <summary>The maximum number of hostile peers with ids next to the key of a claim.</summary>
    public const int MaxHostile = 200;

    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Whole(
            "claims",
            "Number of claims (signed records stored under a key); random peers make them before the broadcasts, and other random "
                + "peers then search for them",
            new(0, 10_000_000),
            o => o.Claims,
            (o, n) => o with { Claims = (int)n }),
        make.Seconds(
            "claimTime",
            "Time between making the claims and searching for them, in s; --churn applies during this time",
            NumberRange.Seconds,
            defaultDescription: "0",
            o => o.ClaimTime == TimeSpan.Zero ? null : o.ClaimTime,
            (o, time) => o with { ClaimTime = time ?? TimeSpan.Zero }),
        make.Whole(
            "secondClaims",
            "Number of claims that are contradicted; another author claims the same key before the searches. With --partition, the "
                + "two claims are made on opposite sides",
            new(0, 100_000),
            o => o.SecondClaims,
            (o, n) => o with { SecondClaims = (int)n }),
        make.Whole(
            "hostileKeepers",
            "Number of hostile peers per claim, taken from --peers, with ids next to the claim's key; they return only each other in "
                + "lookups, pretend to store every claim, and return no claims",
            new(0, MaxHostile),
            o => o.HostileKeepers,
            (o, n) => o with { HostileKeepers = (int)n }),
    ];
}
