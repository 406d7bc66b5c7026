using System.Text;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A client of a relay that remembers the messages it was sent.</summary>
internal sealed class FakeClient : IClientPort, IClientTraits
{
    private readonly RelayMachine _relay;

    public FakeClient(RelayMachine relay, string? session = null, int moduleVersion = 0, ClientTraits? traits = null)
    {
        Traits = traits ?? new ClientTraits();
        _relay = relay;
        ModuleVersion = moduleVersion;
        IClientPort? replaced = null;
        var resumed = session is null ? null : relay.Component.Resume(this, session, relay.Now, out replaced);
        Client = resumed ?? relay.Component.Connect(this, relay.Now);
        if (session is not null && resumed is null)
            relay.Component.Remember(Client, session);

        Replaced = replaced;
    }

    /// <summary>The connection whose session this one has taken over.</summary>
    public IClientPort? Replaced { get; }

    public RelayClient Client { get; }

    public string Id => Client.Id;

    public int ModuleVersion { get; }

    public ClientTraits Traits { get; }

    public EvictionReason? Eviction { get; private set; }

    /// <summary>The messages since the last call of <see cref="Take"/> as text. Binary messages are converted to JSON.</summary>
    public List<string> Received { get; } = [];

    public List<MessageFormat> Formats { get; } = [];

    public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency)
    {
        if (Eviction is not null)
            return;

        Formats.Add(format);
        Received.Add(format == MessageFormat.Json ? Encoding.UTF8.GetString(message.Span) : $"{message.Length} bytes");
    }

    public void Evict(EvictionReason reason, Instant now) => Eviction = reason;

    public void SendToRelay(string json) => SendToRelay(Encoding.UTF8.GetBytes(json));

    public void SendToRelay(byte[] bytes)
    {
        if (ClientMessage.TryRead(bytes, ClientMessage.DefaultMaxBytes, hasModule: ModuleVersion > 0, out var message) is { } error)
            _relay.Component.Refuse(Client, ClientMessage.FormatOf(bytes), error);
        else
            _relay.Component.Receive(Client, message!, _relay.Now, _relay);
    }

    /// <summary>Its connection breaks.</summary>
    public void Lose()
    {
        if (!_relay.Component.TryKeep(Client, _relay.Now))
            Disconnect();
    }

    public void Disconnect() => _relay.Component.Disconnect(Client, _relay.Now);

    /// <summary>Returns the messages received so far and forgets them.</summary>
    public string[] Take()
    {
        var all = Received.ToArray();
        Received.Clear();
        return all;
    }
}
