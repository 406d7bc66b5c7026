namespace HyperToken.EndToEnd.Tests;

/// <summary>Reads the metrics of an admin endpoint, as Prometheus does.</summary>
internal static class AdminMetrics
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Poll.Timeout };

    public static Task UntilDiskFailsAsync(string admin, string path, bool isFailing = true)
    {
        var url = $"{(admin.Contains("://") ? "" : "http://")}{admin.TrimEnd('/')}/metrics";
        return Poll.UntilAsync(
            async () => (await Http.GetStringAsync(url)).Split('\n').Any(line =>
                line.StartsWith("hypertoken_disk_failing", StringComparison.Ordinal)
                && line.Contains(path) && line.EndsWith(isFailing ? '1' : '0')),
            () => $"no metric says that failing is {isFailing} for {path}");
    }
}
