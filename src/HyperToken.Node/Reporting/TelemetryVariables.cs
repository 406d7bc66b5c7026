namespace HyperToken.Node.Reporting;

/// <summary>Reads the OpenTelemetry variables that the SDK ignores, and corrects those that it would silently misread.</summary>
internal sealed class TelemetryVariables
{
    private const string Otlp = "OTEL_EXPORTER_OTLP_";
    private const string Sampler = "OTEL_TRACES_SAMPLER";
    private readonly Func<string, string?> _read;

    /// <param name="read">Returns the value of a variable.</param>
    public TelemetryVariables(Func<string, string?> read)
    {
        _read = read;
        if (!IsSetForAnySignal("ENDPOINT") || string.Equals(Value("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase))
            return;

        // Without a common endpoint, the SDK uses its default one.
        var isCommonUsable = CheckEndpoint($"{Otlp}ENDPOINT") ?? true;
        SendsMetrics = CheckExporter("METRICS") && (CheckEndpoint($"{Otlp}METRICS_ENDPOINT") ?? isCommonUsable);
        SendsTraces = CheckExporter("TRACES") && (CheckEndpoint($"{Otlp}TRACES_ENDPOINT") ?? isCommonUsable);

        // A span's parent context comes from its message and is always flagged as sampled, so a parent-based sampler would keep every
        // span. Use the sampler that it wraps.
        if (Value(Sampler) is { } sampler)
            Corrected[Sampler] = sampler.Replace("parentbased_", "", StringComparison.OrdinalIgnoreCase);
    }

    public bool SendsMetrics { get; }

    public bool SendsTraces { get; }

    public bool HasSampler => Value(Sampler) is not null;

    /// <summary>The values that the library should read instead of the operator's.</summary>
    public Dictionary<string, string> Corrected { get; } = [];

    public List<string> Warnings { get; } = [];

    private string? Value(string variable) => _read(variable)?.Trim() is { Length: > 0 } value ? value : null;

    private bool IsSetForAnySignal(string name) =>
        (Value($"{Otlp}{name}") ?? Value($"{Otlp}METRICS_{name}") ?? Value($"{Otlp}TRACES_{name}")) is not null;

    /// <summary>Returns whether a signal (METRICS or TRACES) is exported. Adds a warning if its exporter is unsupported.</summary>
    private bool CheckExporter(string signal)
    {
        var variable = $"OTEL_{signal}_EXPORTER";
        var exporter = Value(variable)?.ToLowerInvariant();
        if (exporter is not (null or "otlp" or "none"))
            Warnings.Add($"{variable} is '{exporter}'; allowed: otlp, none. It is read as otlp.");

        return exporter is not "none";
    }

    /// <summary>Returns whether an endpoint can be used, or null if it is not set. Records any warning and correction.</summary>
    private bool? CheckEndpoint(string variable)
    {
        if (Value(variable) is not { } text)
            return null;

        var hasScheme = text.Contains("://", StringComparison.Ordinal);
        if (!Uri.TryCreate(hasScheme ? text : $"http://{text}", UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            Warnings.Add($"{variable} is '{text}'; allowed: a URL such as http://collector:4317. Nothing is sent there.");
            return false;
        }

        if (!hasScheme)
        {
            // Headers usually hold a token, which must not leave the machine unencrypted because of a guess.
            var needsTls = url.Port == 443 || (IsSetForAnySignal("HEADERS") && !url.IsLoopback);
            Corrected[variable] = $"{(needsTls ? "https" : "http")}://{text}";
            Warnings.Add($"{variable} does not begin with http:// or https://; it is read as {Corrected[variable]}");
        }

        return true;
    }
}
