using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Relay.Tests.Validation;

/// <summary>Lets a <see cref="ProtocolClient"/> act as a page or as an original client.</summary>
internal static class Pages
{
    public const string Module = "?hypertoken-client=2&hypertoken-parts=1&hypertoken-start=";

    public static Task<ProtocolClient> OpenAsync(this TestRelay relay, string query = "") =>
        ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}/{query}"));

    public static async Task<ProtocolClient> EnterAsync(this TestRelay relay, string room)
    {
        var page = await relay.OpenAsync($"{Module}room");
        await page.AskToEnterAsync(room);
        await page.ReadUpToAsync("room:joined");
        return page;
    }

    public static Task SayAsync(this ProtocolClient client, string text) => client.SendAsync($$"""{"type":"say","payload":"{{text}}"}""");

    /// <summary>Returns the messages up to the first that contains a text, without notices of other clients and keep-alives.</summary>
    public static async Task<List<string>> ReadUpToAsync(this ProtocolClient client, string text)
    {
        List<string> messages = [];
        while (messages.Count == 0 || !messages[^1].Contains(text, StringComparison.Ordinal))
        {
            var message = await client.NextAsync();
            if (message != "{}" && !message.Contains("\"peer:", StringComparison.Ordinal))
                messages.Add(message);
        }

        return messages;
    }

    public static async Task<string> NextWithAsync(this ProtocolClient client, string text) => (await client.ReadUpToAsync(text))[^1];
}
