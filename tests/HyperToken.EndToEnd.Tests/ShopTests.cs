using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.RegularExpressions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>The sample in <c>src/samples/Shop</c>, which starts its processes itself.</summary>
public sealed partial class ShopTests : IDisposable
{
    private readonly int _port = Ports.FreeInARow(4);
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly Process _shop;

    public ShopTests()
    {
        _shop = Process.Start(new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Shop.dll"), $"{_port}"])
        {
            RedirectStandardOutput = true,
            Environment = { ["TMPDIR"] = _folder.FullName, ["database"] = null },
        })!;
        _shop.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _shop.BeginOutputReadLine();
    }

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task An_order_should_reach_every_process_and_browsers_and_all_processes_should_end_with_the_shop()
    {
        await PrintsAsync("The shop is open.");
        using var browser = new ClientWebSocket();
        await browser.ConnectAsync(new Uri($"ws://127.0.0.1:{_port}/relay"), default);
        await HearsAsync(browser, "welcome");

        using var http = new HttpClient();
        (await http.PostAsync($"http://127.0.0.1:{_port + 1}/orders/Tea", content: null)).EnsureSuccessStatusCode();
        await HearsAsync(browser, "\"takenBy\":\"node 2\",\"isPacked\":false", "\"takenBy\":\"node 2\",\"isPacked\":true");
        foreach (var process in new[] { "node 1", "node 2", "node 3", "warehouse" })
            await PrintsAsync($"{process} hears: Tea was ordered at node 2");

        using var terminate = Process.Start("kill", ["-TERM", $"{_shop.Id}"]);

        // This also waits for the end of the output, which all processes share: it comes when the last of them has ended.
        await _shop.WaitForExitAsync().WaitAsync(Poll.Timeout);
        Assert.Equal(0, _shop.ExitCode);
    }

    [Fact]
    [Trait("Run", "Nightly")]
    public async Task An_order_without_a_price_should_be_parked_found_and_retried_by_the_commands_of_the_readme()
    {
        var readme = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Shop.md"));
        var commands = CurlCommand().Matches(readme);
        Assert.Equal(4, commands.Count);
        var (order, list, setPrice, retry) = (commands[0], commands[1], commands[2], commands[3]);
        await PrintsAsync("The shop is open.");
        using var http = new HttpClient();

        await RunAsync(order);
        await ListsAsync("""[{"isParked":true,"attempts":3,"cause":"KeyNotFoundException: Honey has no price.","message":{"id":""");
        await BillsAnotherOrderAsync("Tea");

        await RunAsync(setPrice);
        Assert.Equal("""{"retried":1}""", await RunAsync(retry));
        await Poll.UntilAsync(() => Bills().Contains("Ada: 6.50 for Honey"), () => string.Join('\n', _lines));
        await ListsAsync("[]");

        // The packed copies come before this order of the same customer, so they would be billed by now.
        await PrintsAsync("node 1 hears: Honey is packed");
        await PrintsAsync("node 1 hears: Tea is packed");
        await BillsAnotherOrderAsync("Cake");
        Assert.Equal(["Ada: 3.00 for Tea", "Ada: 6.50 for Honey", "Ada: 4.00 for Cake"], Bills());

        async Task<string> RunAsync(Match curl)
        {
            var method = curl.Groups["method"] is { Success: true } named ? new HttpMethod(named.Value) : HttpMethod.Get;
            var port = _port + int.Parse(curl.Groups["node"].Value, CultureInfo.InvariantCulture);
            using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{port}{curl.Groups["path"]}");
            using var answer = await http.SendAsync(request);
            return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }

        Task ListsAsync(string start)
        {
            var last = "";
            return Poll.UntilAsync(async () => (last = await RunAsync(list)).StartsWith(start, StringComparison.Ordinal), () => last);
        }

        async Task BillsAnotherOrderAsync(string article)
        {
            (await http.PostAsync($"http://127.0.0.1:{_port}/orders/{article}?customer=Ada", content: null)).EnsureSuccessStatusCode();
            await Poll.UntilAsync(
                () => Bills().Any(bill => bill.EndsWith(article, StringComparison.Ordinal)), () => string.Join('\n', _lines));
        }

        IEnumerable<string> Bills() =>
            _lines.Select(line => line.Split(" bills ")).Where(parts => parts.Length == 2).Select(parts => parts[1].Split(" (")[0]);
    }

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task Every_order_that_a_node_accepts_while_it_is_terminated_should_reach_the_others()
    {
        await PrintsAsync("The shop is open.");
        using var http = new HttpClient();
        ConcurrentQueue<Guid> accepted = [];
        var ordering = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Assert.ThrowsAsync<HttpRequestException>(OrderForEverAsync)));
        await Poll.UntilAsync(() => accepted.Count >= 20, () => $"{accepted.Count} orders were accepted");

        using var terminate = Process.Start(
            "kill", ["-TERM", _lines.First(line => line.StartsWith("node 2 is process", StringComparison.Ordinal)).Split(' ')[^1]]);
        await ordering.WaitAsync(Poll.Timeout);
        foreach (var article in accepted)
            await PrintsAsync($"node 1 hears: {article} was ordered");
        await Poll.UntilAsync(
            () => _lines.Count(line => line.Contains("node 1 records", StringComparison.Ordinal)) >= accepted.Count,
            () => string.Join('\n', _lines));

        async Task OrderForEverAsync()
        {
            while (true)
            {
                var article = Guid.NewGuid();
                using var answer = await http.PostAsync($"http://127.0.0.1:{_port + 1}/orders/{article}", content: null);
                Assert.True(answer.IsSuccessStatusCode, $"The node answered {answer.StatusCode}.");
                accepted.Enqueue(article);
            }
        }
    }

    /// <summary>The processes of the shop end by themselves when it is killed.</summary>
    public void Dispose()
    {
        if (!_shop.HasExited)
            _shop.Kill();

        _shop.WaitForExit();
        _shop.Dispose();
        _folder.Delete(recursive: true);
    }

    [GeneratedRegex("""^curl (-X (?<method>\w+) )?"http://127\.0\.0\.1:520(?<node>[0-2])(?<path>/[^"]*)"\r?$""", RegexOptions.Multiline)]
    private static partial Regex CurlCommand();

    /// <summary>The shop's processes share one pipe, so a line of one can begin in the middle of a long line of another.</summary>
    private Task PrintsAsync(string text) => Poll.UntilAsync(
        () => _lines.Any(line => line.Contains(text, StringComparison.Ordinal)),
        () => $"'{text}' is missing in\n{string.Join('\n', _lines)}");

    /// <summary>Waits for all texts, in any order: messages of different processes can overtake each other.</summary>
    private static async Task HearsAsync(ClientWebSocket browser, params string[] texts)
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        var buffer = new byte[4096];
        var heard = "";
        while (!texts.All(text => heard.Contains(text, StringComparison.Ordinal)))
            heard += Encoding.UTF8.GetString(buffer, 0, (await browser.ReceiveAsync(buffer, limit.Token)).Count);
    }
}
