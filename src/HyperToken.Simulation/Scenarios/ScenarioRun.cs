using System.ComponentModel;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Simulation.Scenarios;

/// <summary>Values for some settings, together with expectations. A setting with several values stands for several runs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed class ScenarioRun
{
    /// <summary>An instance without values.</summary>
    public static readonly ScenarioRun Empty = new(new Dictionary<SimulationSetting, IReadOnlyList<string>>());

    private readonly IReadOnlyDictionary<SimulationSetting, IReadOnlyList<string>> _values;

    /// <param name="values">One or more texts for each setting. Each is valid, but their combinations may not be.</param>
    /// <param name="name">The name of the run, or null.</param>
    /// <param name="expected">The expectations, or null.</param>
    internal ScenarioRun(
        IReadOnlyDictionary<SimulationSetting, IReadOnlyList<string>> values, string? name = null, Expectations? expected = null)
    {
        _values = values;
        Case = name;
        Expected = expected ?? Expectations.None;
    }

    /// <summary>The name of the run, or null.</summary>
    public string? Case { get; }

    /// <summary>The expectations for the results.</summary>
    public Expectations Expected { get; }

    /// <summary>Parses values as on the command line, where commas separate several values for one setting.</summary>
    /// <exception cref="SimulationOptionsException">A text is not an allowed value.</exception>
    public static ScenarioRun Parse(IEnumerable<KeyValuePair<SimulationSetting, string>> texts)
    {
        ArgumentNullException.ThrowIfNull(texts);
        var values = new Dictionary<SimulationSetting, IReadOnlyList<string>>();
        foreach (var (setting, text) in texts)
        {
            string[] each = setting.IsList ? text.Split(',') : [text];

            // This only validates the values. The options are discarded.
            foreach (var one in each)
                setting.Set(new SimulationOptions(), one);

            values[setting] = each;
        }

        return new ScenarioRun(values);
    }

    /// <summary>Combines two sets of values and expectations. Where both set a value, this one wins.</summary>
    internal ScenarioRun WithFallback(ScenarioRun fallback)
    {
        var values = new Dictionary<SimulationSetting, IReadOnlyList<string>>(fallback._values);
        foreach (var (setting, texts) in _values)
            values[setting] = texts;

        return new ScenarioRun(values, Case ?? fallback.Case, Expected.WithFallback(fallback.Expected));
    }

    /// <summary>The number of runs.</summary>
    internal long Count => _values.Values.Aggregate(1L, (product, texts) => product * texts.Count);

    /// <summary>
    /// Returns the options of all runs. There is one run for each combination of values, ordered by the settings in
    /// <see cref="SimulationSettings.All"/>.
    /// </summary>
    /// <exception cref="SimulationOptionsException">Options contradict each other.</exception>
    public IReadOnlyList<SimulationOptions> ToOptions()
    {
        IEnumerable<SimulationOptions> runs = [new SimulationOptions()];
        foreach (var setting in SimulationSettings.All)
        {
            if (_values.TryGetValue(setting, out var texts))
                runs = runs.SelectMany(options => texts.Select(text => setting.Set(options, text)));
        }

        return [.. runs.Select(Checked)];
    }

    private static SimulationOptions Checked(SimulationOptions options)
    {
        SimulationOptionsValidator.Check(options);
        return options;
    }
}
