using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Handles the requests and welcome fields that are specific to the JavaScript module, <c>hypertoken.js</c>. For all other clients these
/// message types have no special meaning.
/// </summary>
internal sealed class JsModuleRequests(RelaySettings settings, RelayCounters counters)
{
    private const string Prefix = "relay:";

    /// <summary>A page that forwards sends up to ten reports a second, and the network may bunch them.</summary>
    private const int ReportsPerSecond = 15;

    /// <summary>Enough for the ids and the user with which a client's message goes to another relay.</summary>
    private const int EnvelopeBytes = 2048;

    /// <summary>Whether this relay has known another. The lower limit for messages then stays, even while the other restarts.</summary>
    public bool HasMetRelays { get; set; }

    /// <summary>The longest message of a page that reaches everybody.</summary>
    public int MaxBytes => Math.Min(
        Settings.MaxClientMessageBytes,
        HasMetRelays ? Math.Max(Settings.MaxPayloadBytes - EnvelopeBytes, Settings.MaxPayloadBytes / 2) : int.MaxValue);

    public RelaySettings Settings { get; set; } = settings;

    /// <summary>The date that corresponds to <see cref="Instant.Zero"/>.</summary>
    public DateTimeOffset TimeOrigin { get; set; } = DateTimeOffset.UnixEpoch;

    /// <summary>
    /// Adds the module's fields to a connection's first message, and decides whether the client may join a <see cref="ForwardingTree"/>.
    /// </summary>
    public ServerMessage ExtendWelcome(ServerMessage welcome, RelayClient client, Instant now)
    {
        // A client with a key (the secret that proves its id) has to be told that key, even if it does not use the module.
        if (!client.UsesJsModule && client.Key is null)
            return welcome;

        var writer = new JsonWriter(1024);
        writer.Raw(welcome.In(MessageFormat.Json).Span[..^1]); // Without the closing brace.
        if (Settings.Ice.Servers.Count > 0)
        {
            writer.Raw(",\"iceServers\":"u8);
            writer.Raw(Settings.Ice.ToJson(client.Id, now.ToDate(TimeOrigin)));
        }

        writer.WriteField(",\"key\":"u8, client.Key ?? "");
        if (client.Key is not null)
        {
            writer.WriteField(",\"maxBytes\":"u8, MaxBytes);
            writer.Raw(",\"hasChannels\":true"u8);
        }

        if (client.Traits.RequiresAuthorization || client.Traits.IsValidated)
            writer.Raw(",\"isChecked\":true"u8);
        if (client.Traits.HasOfferedToken)
            writer.Raw(",\"hasToken\":true"u8);

        // This field tells a page to end its links when it changes rooms.
        writer.Raw(",\"isStrict\":true"u8);
        client.Forwarding = client.Traits.Forwarding;
        writer.Raw(",\"rateLimit\":"u8);
        if (Settings.RateLimit is var (maxMessages, window))
        {
            writer.Raw("{\"maxMessages\":"u8);
            writer.Number(maxMessages - ReserveForReports(client, maxMessages, window));
            writer.Raw(",\"windowMs\":"u8);
            writer.Number(window.TotalMilliseconds);
            writer.Raw("}}"u8);
        }
        else
        {
            writer.Raw("null}"u8);
        }

        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    /// <summary>Handles a request.</summary>
    /// <returns>False if the message is not a request of the module.</returns>
    public bool TryHandle(RelayClient client, ClientMessage message, Instant now)
    {
        if (!client.UsesJsModule || message.Type?.StartsWith(Prefix, StringComparison.Ordinal) != true)
            return false;

        if (message.Type == "relay:ice")
        {
            client.Send(ServerNotices.IceServers(Settings.Ice.ToJson(client.Id, now.ToDate(TimeOrigin))), Urgency.Certain);
        }
        else if (message.Type == "relay:paths" && ModuleMessage.ReadPaths(message) is { } paths)
        {
            client.Paths = paths;
        }
        else
        {
            counters.Unreadable++;
            client.Send(ServerNotices.Error("The relay does not understand this request."), Urgency.Certain);
        }

        return true;
    }

    /// <summary>
    /// Returns how many messages per window to reserve for forwarding reports. If they need over half of the limit, disables forwarding for
    /// the page.
    /// </summary>
    private static int ReserveForReports(RelayClient client, int maxMessages, TimeSpan window)
    {
        var reports = (int)Math.Ceiling(window.TotalSeconds * ReportsPerSecond);
        if (reports > maxMessages / 2)
            client.Forwarding = ForwardingRole.None;

        return client.Forwarding == ForwardingRole.None ? 0 : reports;
    }
}
