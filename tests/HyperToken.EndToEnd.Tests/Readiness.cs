namespace HyperToken.EndToEnd.Tests;

/// <summary>Probes <c>/ready</c>, as an orchestrator does.</summary>
internal static class Readiness
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Poll.Timeout };

    public static async Task<bool> PassesAsync(int port) => (await AskAsync(port)).Passes;

    public static async Task<(bool Passes, string Text)> AskAsync(int port)
    {
        try
        {
            using var response = await Http.GetAsync($"http://127.0.0.1:{port}/ready");
            return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException failure)
        {
            return (Passes: false, failure.Message);
        }
    }
}
