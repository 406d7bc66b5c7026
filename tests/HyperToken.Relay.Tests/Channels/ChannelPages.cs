using System.Text.Json;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;
using HyperToken.Relay.Tests.Validation;

namespace HyperToken.Relay.Tests.Channels;

/// <summary>Lets a <see cref="ProtocolClient"/> act as a page with <c>hypertoken-channels.js</c>.</summary>
internal static class ChannelPages
{
    public const string Table = "poker";

    public static Task<ProtocolClient> OpenPageAsync(this TestRelay relay, string query = "") =>
        relay.OpenAsync($"?hypertoken-client=2&hypertoken-start=lobby{query}");

    public static async Task<ProtocolClient> SeatPageAsync(this TestRelay relay)
    {
        var page = await relay.OpenPageAsync();
        Assert.Equal("", (await page.JoinAsync(Table)).Field("error"));
        return page;
    }

    public static Task<JsonElement> JoinAsync(this ProtocolClient page, string channel) => page.CallAsync("join", channel, message: null);

    public static Task<JsonElement> BroadcastAsync(this ProtocolClient page, object payload, string channel = Table) =>
        page.CallAsync("broadcast", channel, new { type = "move", payload });

    /// <summary>Skips the broadcasts that arrive before the response.</summary>
    public static async Task<JsonElement> CallAsync(this ProtocolClient page, string kind, string channel, object? message)
    {
        await page.SendAsync(JsonSerializer.Serialize(new { type = $"relay:channel-{kind}", call = 1, channel, message }));
        return JsonElement.Parse(await page.NextWithAsync("relay:channel-response"));
    }

    public static async Task<JsonElement> NextBroadcastAsync(this ProtocolClient page) =>
        JsonElement.Parse(await page.NextWithAsync("relay:channel-message"));

    /// <summary>Returns a field as text, or nothing if it is missing.</summary>
    public static string Field(this JsonElement notice, string name) => notice.TryGetProperty(name, out var value) ? $"{value}" : "";

    public static async Task<Received<T>> FirstMoveAsync<T>(this PeerChannel channel) =>
        await channel.ReadAsync<T>("move").FirstAsync().AsTask().WaitAsync(Poll.Timeout);
}
