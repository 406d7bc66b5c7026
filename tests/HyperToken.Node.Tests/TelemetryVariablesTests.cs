using HyperToken.Node.Reporting;

namespace HyperToken.Node.Tests;

public sealed class TelemetryVariablesTests
{
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";

    [Theory]
    [InlineData("collector:4317", null, "http://collector:4317")]
    [InlineData("collector:443", null, "https://collector:443")]
    [InlineData("collector:4317", "key=secret", "https://collector:4317")]
    [InlineData("localhost:4317", "key=secret", "http://localhost:4317")]
    [InlineData("grpc://collector:4317", null, null)]
    public void An_endpoint_that_is_no_url_should_get_a_warning(string endpoint, string? headers, string? used)
    {
        var environment = new Dictionary<string, string?> { [Endpoint] = endpoint, ["OTEL_EXPORTER_OTLP_HEADERS"] = headers };

        var variables = new TelemetryVariables(environment.GetValueOrDefault);

        Assert.StartsWith(Endpoint, Assert.Single(variables.Warnings));
        Assert.Equal(used, variables.Corrected.GetValueOrDefault(Endpoint));
        Assert.Equal(used is not null, variables.SendsMetrics);
    }
}
