using System.Globalization;
using System.Text.RegularExpressions;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Node.Simulate;

/// <summary>Finds options of a simulation that are allowed, but probably do not do what their user expects.</summary>
internal static partial class OptionWarnings
{
    private static readonly SimulationOptions Defaults = new();

    /// <summary>Warns about options that are set but affect none of the runs.</summary>
    public static IEnumerable<string> ForIneffectiveOptions(IReadOnlyList<PlannedRun> runs) => SimulationSettings.All
        .Where(setting => runs.All(run => WhyIneffective(setting, run.Options) is not null)
            && runs.Any(run => setting.Get(run.Options) != setting.Get(Defaults)))
        .Select(setting => $"{setting.OptionName} changes nothing here: {WhyIneffective(setting, runs[0].Options)}.");

    /// <summary>Warns about lists that look like one number, such as <c>1,500</c> or <c>2,5</c>.</summary>
    public static IEnumerable<string> ForAmbiguousCommas(IEnumerable<KeyValuePair<SimulationSetting, string>> given)
    {
        // Skip --seed: random seeds are often listed, and which one is used does not matter.
        foreach (var (setting, text) in given.Where(one => one.Key is { Kind: SettingKind.Number, Name: not "seed" }))
        {
            if (string.Join(" or ", InterpretationsOf(text).Where(number => Allows(setting, number))) is { Length: > 0 } meant)
                yield return $"{setting.OptionName} {text} is a list of {text.Split(',').Length} values, each for a run of its own; "
                    + $"for one number, write {meant}.";
        }
    }

    /// <summary>Warns about durations without a unit that are too short to be meant as milliseconds.</summary>
    public static IEnumerable<string> ForMissingUnits(IEnumerable<KeyValuePair<SimulationSetting, string>> given) =>
        from one in given
        let plausible = MinPlausibleMs(one.Key)
        from time in EndWithoutUnit().Matches(one.Value).Select(match => match.Value)
        where double.Parse(time, CultureInfo.InvariantCulture) is > 0 and var milliseconds && milliseconds < plausible
        select $"{one.Key.OptionName} {one.Value}: {time} has no unit, and is read as {time} ms. "
            + $"Write {time}s for seconds, or {time}ms to keep it.";

    /// <summary>
    /// Returns the shortest duration that makes sense for a setting. Peers hardly notice a shorter network partition, and a shorter crash
    /// window is over before most frames have made one hop.
    /// </summary>
    private static double MinPlausibleMs(SimulationSetting setting) => setting.Name switch
    {
        "partition" or "sleep" => 1_000,
        "crashWindow" => 50,
        _ => 0,
    };

    private static string? WhyIneffective(SimulationSetting setting, SimulationOptions run) => setting.Name switch
    {
        "fanOut" when run.EffectivePlan != BroadcastPlan.Epidemic => "only --plan epidemic uses it",
        "ttl" when run.EffectivePlan is BroadcastPlan.Tree or BroadcastPlan.Supernode =>
            "broadcasts along a tree always have 64 hops; try --plan epidemic",
        "extraCopies" when run.Topology == Topology.Naive => "topology naive already floods every link",
        "supernodesPerLeaf" when run.Topology is Topology.Naive or Topology.Kademlia => "there are no leaves; try --topology supernode",
        "crashWindow" or "crashBefore" when run is { Crash: 0, CrashSupernodes: 0, CrashRegion: false } => "nobody crashes without --crash",
        "ignoreRegions" when run.Regions is null => "there are none without --regions",
        "claimTime" or "hostileKeepers" when run.Claims == 0 => "nothing is claimed without --claims",
        "size" or "publishers" or "light" or "junk" or "validators" or "sleep" when run.Broadcasts == 0 => "nothing is broadcast",
        "publishers" when run.Publishers >= run.Peers => "all peers may publish anyway",
        "rate" when run.Broadcasts < 2 => "there is no second broadcast",
        "large" when run.Large is null || run.Large.Every > run.Broadcasts => "the broadcasts end before the first large one",
        "maxWhole" when Math.Max(run.Size, run.Large?.Size ?? 0) <= Math.Min(run.MaxWholeBytes, Defaults.MaxWholeBytes) =>
            "no broadcast is that long",
        _ => null,
    };

    private static IEnumerable<string> InterpretationsOf(string text)
    {
        if (Thousands().IsMatch(text))
            yield return text.Replace(",", "", StringComparison.Ordinal);
        if (Fraction().IsMatch(text))
            yield return text.Replace(',', '.');
    }

    private static bool Allows(SimulationSetting setting, string text)
    {
        try
        {
            // Set returns a changed copy, so this only validates the text.
            setting.Set(Defaults, text);
            return true;
        }
        catch (SimulationOptionsException)
        {
            return false;
        }
    }

    /// <summary>Matches a number with thousands separators, such as <c>1,500</c>, but not a likely list such as <c>100,200</c>.</summary>
    [GeneratedRegex("^[1-9]([0-9]?|[0-9]{2}(?=.*,0))(,[0-9]{3})+$")]
    private static partial Regex Thousands();

    /// <summary>Matches B in <c>A..B</c>, or LENGTH in <c>START+LENGTH</c>, if it has no unit.</summary>
    [GeneratedRegex(@"(?<=\.\.|\+)[0-9]+(\.[0-9]+)?(?=,|$)")]
    private static partial Regex EndWithoutUnit();

    [GeneratedRegex("^[0-9]+,[0-9]+$")]
    private static partial Regex Fraction();
}
