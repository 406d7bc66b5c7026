using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Playwright;
using Xunit.Sdk;

namespace HyperToken.Browser.Tests;

/// <summary>A page that a relay serves, with the browser client in it. <c>visitor.js</c> is its program.</summary>
internal sealed class Visitor
{
    /// <summary>Firefox reports a connection that breaks or cannot open as if the page had thrown.</summary>
    private static readonly string[] NetworkNotices = ["connection to ws://", "connection to the server at ws://", "WebRTC: ICE failed"];

    private readonly IPage _page;
    private readonly ConcurrentDictionary<string, int> _complaints = new();
    private string? _error;

    private Visitor(IPage page)
    {
        _page = page;
        page.Console += (_, message) => Complain(message.Text);
        page.PageError += (_, error) =>
        {
            if (NetworkNotices.Any(notice => error.Contains(notice, StringComparison.Ordinal)))
                Complain(error);
            else
                _error ??= error;
        };
    }

    /// <summary>The sender id of its messages.</summary>
    public string Id { get; private set; } = "";

    public IPage Page => _page;

    /// <summary>How many WebSocket messages it has received.</summary>
    public Task<int> FramesFromRelaysAsync() => AskAsync<int>("framesFromRelays");

    /// <param name="browser">Where to open the page.</param>
    /// <param name="relay">Serves it, and takes its client.</param>
    /// <param name="options">The client's options, as a JavaScript object.</param>
    /// <param name="other">A second browser on the same machine, which opens the page instead.</param>
    public static async Task<Visitor> OpenAsync(Browser browser, NodeProcess relay, string options = "{}", IBrowser? other = null)
    {
        // The browser lets a page connect to this machine only if the page itself came from here. Any page of the relay will do.
        var page = await browser.OpenAsync(relay, "/health", other);
        foreach (var script in (string[])["visitor.js", "original.js"])
            await page.RouteAsync(
                $"**/{script}", route => route.FulfillAsync(new() { ContentType = "text/javascript", Body = Read(script) }));

        var visitor = new Visitor(page);
        await page.EvaluateAsync("async () => { window.visitor = await import('/visitor.js'); }");
        await visitor.DoAsync($"connect({options})");
        visitor.Id = await visitor.AskAsync<string>("id()");
        return visitor;
    }

    /// <summary>Makes a room, and enters it.</summary>
    /// <returns>Its code.</returns>
    public Task<string> CreateRoomAsync() => AskAsync<string>("createRoom()");

    /// <summary>The code of the room that it is in.</summary>
    public Task<string> RoomAsync() => AskAsync<string>("room()");

    /// <summary>Sends the next numbers to one peer, or to all.</summary>
    /// <param name="numbers">How many.</param>
    /// <param name="peer">The receiver, or null for all.</param>
    /// <param name="length">The padding of each message, in characters.</param>
    public Task CountAsync(int numbers, Visitor? peer = null, int length = 0) =>
        DoAsync($"count({numbers}, {JsonSerializer.Serialize(peer?.Id)}, 'x'.repeat({length}))");

    /// <summary>Sends two hundred numbers a second, to one peer or to all, until it is stopped.</summary>
    public Task StartCountingAsync(Visitor? peer = null) => DoAsync($"startCounting({JsonSerializer.Serialize(peer?.Id)})");

    public Task StopCountingAsync() => DoAsync("stopCounting()");

    /// <summary>How many numbers it has sent.</summary>
    public Task<int> SentCountAsync() => AskAsync<int>("said");

    /// <summary>The types of events and messages that it has received, except the numbers.</summary>
    public Task<string[]> ReceivedAsync() => AskAsync<string[]>("received()");

    /// <summary>Waits until its messages to another take a path: <c>relay</c>, <c>direct</c> or <c>turn</c>.</summary>
    public Task UsesAsync(string path, Visitor peer) => UntilAsync(
        async () => await AskAsync<string?>($"pathTo('{peer.Id}')") == path, $"its path to {peer.Id} is not '{path}'");

    /// <summary>From now on, its browser does not know at first where the path to a peer leads.</summary>
    public Task KnowsPathsLateAsync() => DoAsync("knowPathsLate()");

    /// <summary>From now on, its browser learns the addresses of a peer only after the connection is established.</summary>
    public Task TakesCandidatesLateAsync() => DoAsync("takeCandidatesLate()");

    /// <summary>Waits for the given count of numbers from a peer. No number may be missing, duplicated or out of order.</summary>
    public Task UntilReceivedAsync(Visitor peer, int numbers) => UntilReceivedAsync(peer.Id, numbers);

    public Task UntilReceivedAsync(string id, int numbers) => UntilAsync(
        async () =>
        {
            var heard = await AskAsync<JsonElement>($"heardFrom('{id}')");
            if (heard.GetProperty("wrong").GetString() is { } wrong)
                Assert.Fail($"it has heard {wrong} from {id}");

            return heard.GetProperty("inOrder").GetInt32() >= numbers;
        },
        $"it has not heard {numbers} numbers of {id}");

    /// <summary>Waits until a function of <c>visitor.js</c> returns these texts.</summary>
    public Task UntilReturnsAsync(string call, params string[] texts) => UntilAsync(
        async () => (await AskAsync<string[]>(call)).SequenceEqual(texts), $"{call} does not return {string.Join(", ", texts)}");

    /// <summary>The memory in use by the page's scripts, without garbage, in bytes.</summary>
    public async Task<long> HeapAsync()
    {
        var page = await _page.Context.NewCDPSessionAsync(_page);
        await page.SendAsync("HeapProfiler.collectGarbage");
        var usage = await page.SendAsync("Runtime.getHeapUsage");
        await page.DetachAsync();
        return (long)usage!.Value.GetProperty("usedSize").GetDouble();
    }

    /// <summary>Runs a function of <c>visitor.js</c>.</summary>
    public async Task<T> AskAsync<T>(string call)
    {
        try
        {
            return await _page.EvaluateAsync<T>($"visitor.{call}").WaitAsync(Poll.Timeout);
        }
        catch (Exception failure) when (failure is PlaywrightException or TimeoutException)
        {
            throw new InvalidOperationException($"A page failed at {call}: {failure.Message}\n{Complaints()}");
        }
    }

    public Task DoAsync(string call) => AskAsync<JsonElement?>(call);

    private async Task UntilAsync(Func<Task<bool>> holds, string otherwise)
    {
        try
        {
            await Poll.UntilAsync(
                () =>
                {
                    Assert.True(_error is null, $"the page has thrown {_error}");
                    return holds();
                },
                () => otherwise);
        }
        catch (XunitException failure)
        {
            Assert.Fail($"{Id}: {failure.Message}\n{await StateAsync()}");
        }
    }

    private async Task<string> StateAsync() => $"{await AskAsync<string>("state()")}\n{Complaints()}";

    private void Complain(string text) => _complaints.AddOrUpdate(text, 1, static (_, times) => times + 1);

    /// <summary>The output of the page's console.</summary>
    private string Complaints() => string.Join('\n', _complaints.Select(complaint => $"{complaint.Value} times: {complaint.Key}"));

    private static string Read(string script)
    {
        using var text = new StreamReader(typeof(Visitor).Assembly.GetManifestResourceStream(script)!);
        return text.ReadToEnd();
    }
}
