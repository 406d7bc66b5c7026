using System.Globalization;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports.Plots;

/// <summary>
/// Groups results for plots. The horizontal axis shows the numeric setting that is tried with the most values, or else the size of the
/// network. Results that differ only by their random seed make one point, and those that differ only by the setting on the axis make one
/// line.
/// </summary>
internal sealed class PlotData
{
    private const string PeersTitle = "peers in the network";
    private readonly string? _axisSetting;
    private readonly string[] _otherSweptSettings;
    private readonly bool _hasCases;
    private readonly bool _topologiesOrPlansDiffer;
    private readonly bool _sizesDiffer;
    private readonly bool _buildsDiffer;

    /// <param name="results">Finished runs.</param>
    public PlotData(IReadOnlyList<SimulationResult> results)
    {
        var swept = results.SelectMany(result => result.Swept?.Keys ?? []).Distinct().ToList();
        _axisSetting = swept
            .Where(name => results.All(result => NumberOf(result, name) is not null))
            .MaxBy(name => results.Select(result => NumberOf(result, name)).Distinct().Count());
        _otherSweptSettings = [.. swept.Where(name => name != _axisSetting)];
        _hasCases = results.Any(result => result.Case is not null);
        _topologiesOrPlansDiffer = results.Select(FigureText.TopologyAndPlan).Distinct().Skip(1).Any();
        _sizesDiffer = results.Select(result => result.Peers).Distinct().Skip(1).Any();

        // Large networks get generated routing tables by default. So builds get separate lines only if they differ at the same size.
        _buildsDiffer = results.GroupBy(result => result.Peers).Any(size => size.Select(result => result.Build).Distinct().Skip(1).Any());
        Lines =
            [.. results.GroupBy(NameOf).Select(line => new PlotLine(line.Key, [.. line.GroupBy(PositionOf).OrderBy(point => point.Key)]))];
    }

    /// <summary>The lines in the order of the runs.</summary>
    public IReadOnlyList<PlotLine> Lines { get; }

    /// <summary>Whether some runs differ only by their random seed.</summary>
    public bool HasMultipleRandomSeeds => Lines.SelectMany(line => line.Points).Any(point => point.Skip(1).Any());

    /// <summary>Creates the horizontal axis.</summary>
    public PlotAxis Axis()
    {
        double[] positions = [.. Lines.SelectMany(line => line.Points).Select(point => point.Key)];
        return _axisSetting is null ? PlotAxis.Logarithmic(PeersTitle, positions) : PlotAxis.Around(TitleOf(_axisSetting), positions);
    }

    /// <summary>Names a point of a line by its place on the axis, such as <c>1,000 peers</c> or <c>crash 0.1</c>.</summary>
    public string NameOf(IGrouping<double, SimulationResult> point) =>
        _axisSetting is null ? Size(point.First()) : string.Create(CultureInfo.InvariantCulture, $"{_axisSetting} {point.Key}");

    private static string Size(SimulationResult result) => string.Create(CultureInfo.InvariantCulture, $"{result.Peers:#,0} peers");

    private static double? NumberOf(SimulationResult result, string setting) =>
        result.Swept?.GetValueOrDefault(setting) is { } text ? NumberText.Read(text) : null;

    /// <summary>Returns the axis title: the setting's description up to the first semicolon, which includes the unit.</summary>
    private static string TitleOf(string setting)
    {
        var description = SimulationSettings.Find(setting)!.Description.Split(';')[0];
        return $"{char.ToLowerInvariant(description[0])}{description[1..]}";
    }

    private double PositionOf(SimulationResult result) => _axisSetting is null ? result.Peers : NumberOf(result, _axisSetting)!.Value;

    private string NameOf(SimulationResult result)
    {
        var parts = new List<string>();
        if (_hasCases)
            parts.Add(result.Case ?? "no name");
        if (_topologiesOrPlansDiffer || !_hasCases)
            parts.Add(FigureText.TopologyAndPlan(result));
        if (_sizesDiffer && _axisSetting is not null)
            parts.Add(Size(result));
        if (_buildsDiffer)
            parts.Add($"build {EnumText.Write(result.Build)}");

        parts.AddRange(_otherSweptSettings.Select(name => $"{name} {result.Swept?.GetValueOrDefault(name)}"));
        return string.Join(", ", parts);
    }
}

/// <summary>Results that belong to one line of a plot.</summary>
/// <param name="Name">A description of the settings that the results share.</param>
/// <param name="Points">
/// The results by their position on the horizontal axis, from left to right. Results at the same position differ by their random seed.
/// </param>
internal sealed record PlotLine(string Name, IReadOnlyList<IGrouping<double, SimulationResult>> Points);
