using System.Globalization;
using System.Text;
using System.Text.Json;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Scenarios;

/// <summary>Reads a scenario from JSON, and reports where it is invalid.</summary>
internal sealed class ScenarioReader(string source)
{
    private const string NameField = "name";
    private const string DescriptionField = "description";
    private const string DefaultsField = "defaults";
    private const string RunsField = "runs";
    private const string CaseField = "case";
    private const string AtMostField = "atMost";
    private const string AtLeastField = "atLeast";
    private const string NoWorseThanField = "noWorseThan";
    private const string ShareField = "share";

    private static readonly JsonDocumentOptions Lenient = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    public Scenario Read(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json, Lenient);
            return Read(document.RootElement);
        }
        catch (JsonException wrong)
        {
            throw Error(
                place: null,
                $"it is not JSON, from line {wrong.LineNumber + 1}, byte {wrong.BytePositionInLine + 1} on: {TextAt(json, wrong)}");
        }
        catch (InvalidOperationException)
        {
            // The parser throws this for an incomplete surrogate pair.
            throw Error(place: null, "it contains text that is not valid Unicode");
        }
    }

    private static string TextAt(string json, JsonException wrong)
    {
        const int Shown = 20;
        var line = json.Split('\n').ElementAtOrDefault((int)(wrong.LineNumber ?? 0)) ?? "";
        var rest = Encoding.UTF8.GetString([.. Encoding.UTF8.GetBytes(line).Skip((int)(wrong.BytePositionInLine ?? 0))]).Trim();
        return rest.Length == 0
            ? "something is missing there"
            : $"'{string.Concat(rest.Where(character => !char.IsControl(character)).Take(Shown))}'";
    }

    private Scenario Read(JsonElement root) => root.ValueKind switch
    {
        JsonValueKind.Array => CreateScenario(name: null, description: null, [.. ReadRuns(root)]),
        JsonValueKind.Object when root.TryGetProperty(RunsField, out _) => ReadNamed(root),
        JsonValueKind.Object => CreateScenario(name: null, description: null, [ReadRun(root, "run 1")]),
        _ => throw Error(place: null, "it is neither a run, nor an array of runs, nor an object with runs"),
    };

    private Scenario ReadNamed(JsonElement root)
    {
        string? name = null, description = null;
        var defaults = ScenarioRun.Empty;
        IReadOnlyList<ScenarioRun> runs = [];
        foreach (var field in FieldsOf(root, place: null))
        {
            switch (field.Name)
            {
                case NameField:
                    name = TextOf(field);
                    break;
                case DescriptionField:
                    description = TextOf(field);
                    break;
                case DefaultsField:
                    defaults = ReadRun(field.Value, DefaultsField);
                    break;
                case RunsField:
                    runs = [.. ReadRuns(field.Value)];
                    break;
                default:
                    const string Known = $"{NameField}, {DescriptionField}, {DefaultsField}, {RunsField}";
                    throw Error(place: null, $"{field.Name} is not known next to {RunsField}; known are {Known}");
            }
        }

        return CreateScenario(name, description, [.. runs.Select(run => run.WithFallback(defaults))]);
    }

    private static string KnownFields =>
        string.Join(", ", [.. SimulationSettings.All.Select(known => known.Name), CaseField, AtMostField, AtLeastField, NoWorseThanField]);

    private Scenario CreateScenario(string? name, string? description, IReadOnlyList<ScenarioRun> runs)
    {
        for (var i = 0; i < runs.Count; i++)
        {
            if (runs[i].Expected.Comparison is { } comparison && runs.All(run => run.Case != comparison.Case))
                throw Error($"run {i + 1}", $"{NoWorseThanField}: no run has the case '{comparison.Case}'");
        }

        return new(source, name ?? Path.GetFileNameWithoutExtension(source), description, runs);
    }

    private IEnumerable<ScenarioRun> ReadRuns(JsonElement array)
    {
        if (array.ValueKind != JsonValueKind.Array || array.GetArrayLength() == 0)
            throw Error(place: null, $"{RunsField} is {Describe(array)}; allowed: an array of one run or more");

        return array.EnumerateArray().Select((run, i) => ReadRun(run, $"run {i + 1}"));
    }

    private ScenarioRun ReadRun(JsonElement run, string place)
    {
        if (run.ValueKind != JsonValueKind.Object)
            throw Error(place, $"it is {Describe(run)}; allowed: an object with settings");

        string? name = null;
        var limits = new List<Limit>();
        Comparison? comparison = null;
        var values = new Dictionary<SimulationSetting, IReadOnlyList<string>>();
        foreach (var field in FieldsOf(run, place))
        {
            switch (field.Name)
            {
                case CaseField:
                    name = TextOf(field, place);
                    break;
                case AtMostField:
                    limits.AddRange(ReadLimits(field, LimitKind.AtMost, place));
                    break;
                case AtLeastField:
                    limits.AddRange(ReadLimits(field, LimitKind.AtLeast, place));
                    break;
                case NoWorseThanField:
                    comparison = ReadComparison(field, place);
                    break;
                default:
                    var setting = SimulationSettings.Find(field.Name)
                        ?? throw Error(place, $"{field.Name} is not known; known are {KnownFields}");
                    values[setting] = ReadValues(field.Value, setting, place);
                    break;
            }
        }

        return new ScenarioRun(values, name, new Expectations(limits, comparison));
    }

    private List<string> ReadValues(JsonElement value, SimulationSetting setting, string place)
    {
        if (value.ValueKind != JsonValueKind.Array)
            return [ReadValue(value, setting, place)];

        if (value.GetArrayLength() == 0)
            throw Error(place, $"{setting.Name} is {Describe(value)}; allowed: one or more of {setting.Allowed}");

        return [.. value.EnumerateArray().Select(element => ReadValue(element, setting, place))];
    }

    private string ReadValue(JsonElement value, SimulationSetting setting, string place)
    {
        var isText = value.ValueKind == JsonValueKind.String;
        var fits = setting.Kind switch
        {
            SettingKind.Number => value.ValueKind == JsonValueKind.Number || (isText && value.GetString() == setting.Unset),
            SettingKind.Flag => value.ValueKind is JsonValueKind.True or JsonValueKind.False,
            _ => isText,
        };
        if (!fits)
            throw Error(
                place,
                $"{setting.Name} is {Describe(value)}; allowed: {setting.Allowed}{(setting.Kind == SettingKind.Text ? ", as text" : "")}");

        var text = isText ? value.GetString()! : TextOf(value);
        try
        {
            // This only validates the value. The options are discarded.
            setting.Set(new SimulationOptions(), text);
            return text;
        }
        catch (SimulationOptionsException wrong)
        {
            throw Error(place, wrong.Message);
        }
    }

    /// <summary>Returns a value as on the command line. Other programs write whole numbers as <c>60.0</c> or <c>6e1</c>.</summary>
    private static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetDecimal(out var number) && decimal.IsInteger(number)
            ? number.ToString("0", CultureInfo.InvariantCulture)
            : value.GetRawText();

    /// <summary>Returns the fields of an object. It rejects duplicates, because one of the two values would be ignored silently.</summary>
    private IEnumerable<JsonProperty> FieldsOf(JsonElement element, string? place)
    {
        var names = new HashSet<string>();
        foreach (var field in element.EnumerateObject())
            yield return names.Add(field.Name) ? field : throw Error(place, $"{field.Name} is given twice");
    }

    private string TextOf(JsonProperty field, string? place = null) => field.Value.ValueKind == JsonValueKind.String
        ? field.Value.GetString()!
        : throw Error(place, $"{field.Name} is {Describe(field.Value)}; allowed: a text");

    private ScenarioException Error(string? place, string problem) => new(source, place, problem);

    private static string Describe(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array when value.GetArrayLength() == 0 => "an empty list",
        JsonValueKind.Array => "a list",
        JsonValueKind.String => $"the text '{value.GetString()}'",
        _ => value.GetRawText(),
    };

    private IEnumerable<Limit> ReadLimits(JsonProperty limits, LimitKind kind, string place)
    {
        if (limits.Value.ValueKind != JsonValueKind.Object)
            throw Error(place, $"{limits.Name} is {Describe(limits.Value)}; allowed: an object with a number for each of some figures");

        foreach (var field in FieldsOf(limits.Value, place))
        {
            var figure = ResultFigures.Find(field.Name)
                ?? throw Error(
                    place,
                    $"{limits.Name}: {field.Name} is not a figure; "
                    + $"the figures are {string.Join(", ", ResultFigures.All.Select(known => known.Name))}");
            yield return new Limit(figure, kind, NumberOf(field, place));
        }
    }

    private Comparison ReadComparison(JsonProperty comparison, string place)
    {
        string? other = null;
        double? share = null;
        if (comparison.Value.ValueKind == JsonValueKind.Object)
        {
            foreach (var field in FieldsOf(comparison.Value, place))
            {
                if (field.Name == CaseField)
                    other = TextOf(field, place);
                else if (field.Name == ShareField)
                    share = NumberOf(field, place);
                else
                    throw Error(place, $"{comparison.Name}: {field.Name} is not known; known are {CaseField}, {ShareField}");
            }
        }

        return other is not null && share is >= 0
            ? new Comparison(other, share.Value)
            : throw Error(
                place,
                $"{comparison.Name} is {Describe(comparison.Value)}; allowed: "
                + $"an object with {CaseField}, the name of another run, and {ShareField}, 0 or more");
    }

    private double NumberOf(JsonProperty field, string place) => field.Value.ValueKind == JsonValueKind.Number
        ? field.Value.GetDouble()
        : throw Error(place, $"{field.Name} is {Describe(field.Value)}; allowed: a number");
}

/// <summary>A scenario is invalid. The message says in one line where and why.</summary>
public sealed class ScenarioException : Exception
{
    /// <summary>Creates the exception for an invalid scenario.</summary>
    /// <param name="source">The file, or the name of a built-in scenario.</param>
    /// <param name="place">The place in the scenario, such as <c>defaults</c> or <c>run 2</c>, or null for the whole scenario.</param>
    /// <param name="problem">A description of the problem that names the field.</param>
    public ScenarioException(string source, string? place, string problem)
        : base(place is null ? $"{source}: {problem}" : $"{source}, {place}: {problem}")
    {
    }
}
