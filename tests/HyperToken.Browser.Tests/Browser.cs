using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>
/// One browser for all tests: Chromium, or Firefox if the environment variable <c>HYPERTOKEN_BROWSER</c> is <c>firefox</c>. It runs in a
/// network namespace of its own, where the relays of the tests run too: nothing gets out, and the tests can block what they like.
/// </summary>
public sealed class Browser : IAsyncLifetime
{
    /// <summary>
    /// The firewall lets these through when it blocks direct paths: coturn listens at the first, and relays at the others.
    /// </summary>
    internal const int TurnPort = 3478;
    internal const int LastTurnPort = 3578;

    internal const string Firefox = "firefox-esr";

    private static readonly string[] ChromiumOptions =
    [
        "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync", "--allow-loopback-in-peer-connection",
    ];

    private readonly string _launcher = Path.GetTempFileName();
    private Machines? _machines;
    private IPlaywright? _playwright;
    private IBrowser? _browser;
    private (IBrowser Process, IBrowser Connection)? _freezable;

    /// <summary>Whether the tests run in Firefox.</summary>
    public static bool IsFirefox { get; } = Environment.GetEnvironmentVariable("HYPERTOKEN_BROWSER") switch
    {
        null or "" or "chromium" => false,
        "firefox" => true,
        var other => throw new InvalidOperationException($"HYPERTOKEN_BROWSER is '{other}', not 'chromium' or 'firefox'."),
    };

    /// <summary>Why the browser cannot run on this machine, or null if it can.</summary>
    public static string? SkipReason { get; } = Find(Program) is null ? $"{Program} is not installed" : Machines.SkipReason;

    /// <summary>The prefix that runs a command on the browser's machine.</summary>
    internal string[] Machine => _machines!.On(0);

    /// <summary>
    /// The address of the browser's machine. Pages have no other, because browsers do not tell their peers of loopback addresses.
    /// </summary>
    internal static string Address => Machines.AddressOf(0);

    /// <summary>The browser's machine, and a second one for relays that pages reach over a line.</summary>
    internal Machines Machines => _machines!;

    private static string Program => IsFirefox ? Firefox : "chromium";

    /// <summary>Finds a program; null where it is not installed.</summary>
    internal static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, program))
            .FirstOrDefault(File.Exists);

    /// <summary>Also called where all tests are skipped.</summary>
    public async Task InitializeAsync()
    {
        if (SkipReason is not null)
        {
            if (BrowserFactAttribute.IsRequired)
                throw new InvalidOperationException(SkipReason);

            return;
        }

        _machines = new Machines(2);

        // WebRTC offers only the address that leads to the default route.
        Run("ip", "route", "add", "default", "dev", "eth0");
        _playwright = await StartPlaywrightAsync();
        _browser = await (IsFirefox ? LaunchFirefoxAsync() : LaunchChromiumAsync(_playwright));
    }

    public async Task DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();

        _playwright?.Dispose();
        _machines?.Dispose();
        File.Delete(_launcher);
    }

    /// <summary>Opens a page of a relay as another user would: it shares nothing with the other pages.</summary>
    internal async Task<IPage> OpenAsync(NodeProcess relay, string path, IBrowser? other = null)
    {
        var address = (await relay.ReadyAsync()).GetProperty("clients").GetString()!.Replace("ws://", "http://", StringComparison.Ordinal);
        var page = await NewPageAsync(other);
        await page.GotoAsync(address + path);
        return page;
    }

    internal async Task<IPage> NewPageAsync(IBrowser? other = null)
    {
        var isFreezable = other is not null && other == _freezable?.Connection;
        var context = isFreezable ? other!.Contexts[0] : await (other ?? _browser!).NewContextAsync();
        var page = await context.NewPageAsync();
        page.SetDefaultTimeout((float)Poll.Timeout.TotalMilliseconds);
        return page;
    }

    internal async Task ClosePagesAsync()
    {
        await Task.WhenAll(_browser!.Contexts.Select(context => context.CloseAsync()));
        if (_freezable is var (process, _))
            await process.DisposeAsync();

        _freezable = null;
    }

    /// <summary>
    /// Starts a second Chromium, whose pages can be frozen. Playwright keeps all pages visible, except in the default context of a browser
    /// that it has connected to.
    /// </summary>
    internal async Task<IBrowser> LaunchFreezableAsync()
    {
        const int Port = 9222;
        var chromium = _playwright!.Chromium;
        var process = await chromium.LaunchAsync(
            new() { ExecutablePath = Find(Program), Args = [.. ChromiumOptions, $"--remote-debugging-port={Port}"] });
        var connection = await chromium.ConnectOverCDPAsync($"http://127.0.0.1:{Port}", new() { NoDefaults = true });
        _freezable = (process, connection);
        return connection;
    }

    /// <summary>Silently drops all direct traffic between pages. Traffic through coturn still passes.</summary>
    internal void BlockDirectPaths()
    {
        UnblockDirectPaths();
        Run("nft", "add chain inet direct output { type filter hook output priority 0 ; }");
        Run("nft", $"add rule inet direct output udp sport != {TurnPort}-{LastTurnPort} udp dport != {TurnPort}-{LastTurnPort} drop");
    }

    /// <summary>Unblocks direct traffic, if it is blocked.</summary>
    internal void UnblockDirectPaths()
    {
        Run("nft", "add table inet direct");
        Run("nft", "delete table inet direct");
        Run("nft", "add table inet direct");
    }

    /// <summary>Users have the cache for the back button, which keeps the connections of a page open.</summary>
    private static Task<IBrowser> LaunchChromiumAsync(IPlaywright playwright) => playwright.Chromium.LaunchAsync(
        new() { ExecutablePath = Find(Program), Args = ChromiumOptions, IgnoreDefaultArgs = ["--disable-back-forward-cache"] });

    /// <summary>With this channel Playwright speaks WebDriver BiDi, and so needs no Firefox with its own patches.</summary>
    internal Task<IBrowser> LaunchFirefoxAsync() =>
        _playwright!.Firefox.LaunchAsync(new() { ExecutablePath = Find(Firefox), Channel = "moz-firefox" });

    /// <summary>Playwright's driver runs on the browser's machine, because it reaches Firefox at a loopback address.</summary>
    private Task<IPlaywright> StartPlaywrightAsync()
    {
        var folder = Path.Combine(AppContext.BaseDirectory, ".playwright", "node");
        var node = Directory.GetFiles(folder, "node", SearchOption.AllDirectories)[0];
        File.WriteAllText(_launcher, $"#!/bin/sh\nexec {string.Join(' ', Machine)} '{node}' \"$@\"\n");
        Machines.Run("chmod", $"+x {_launcher}");
        Environment.SetEnvironmentVariable("PLAYWRIGHT_NODEJS_PATH", _launcher);
        return Playwright.CreateAsync();
    }

    private void Run(params string[] command) => Machines.Run(Machine[0], string.Join(' ', [.. Machine[1..], .. command]));
}

/// <summary>The tests that share the browser, one after the other.</summary>
[CollectionDefinition(nameof(Browser))]
public sealed class BrowserTests : ICollectionFixture<Browser>;
