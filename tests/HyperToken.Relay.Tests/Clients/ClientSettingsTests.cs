using System.Reflection;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Overlay.Clients;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

public sealed class ClientSettingsTests
{
    [Fact]
    public void The_reference_configuration_should_hold_the_defaults()
    {
        var read = ClientSettings.Create(ConfigurationFactory.Empty);
        var defaults = new ClientSettings();
        foreach (var property in typeof(ClientSettings).GetProperties(BindingFlags.Public | BindingFlags.Instance))
            Assert.Equivalent(property.GetValue(defaults), property.GetValue(read), strict: true);
    }

    [Theory]
    [InlineData("", 64, 16)]
    [InlineData("memory = 256 MiB, all-history = 64 MiB", 256, 64)]
    public void Budgets_of_rooms_should_follow_the_memory_unless_they_are_set(string set, int memoryMiB, int historyMiB)
    {
        var rooms = ClientSettings.Create(ConfigurationFactory.ParseString($"hypertoken.relay.room {{ {set} }}"), 192 << 20).Relay.Rooms;

        Assert.Equal((memoryMiB << 20, historyMiB << 20), (rooms.MaxBytes, rooms.MaxHistoryBytes));
    }

    [Fact]
    public void Settings_of_the_user_should_override_them()
    {
        var settings = ClientSettings.Create("""
            hypertoken.relay {
              codec = binary, rooms = off, max-clients = 5, max-message = 2 KiB, queue = 3 KiB
              allowed-origins = ["https://a.example", "https://b.example"]
              rate-limit { max-messages = 7, window = 2 s, on-exceeded = drop }
            }
            """);
        Assert.Equal(MessageFormat.Binary, settings.Relay.Codec);
        Assert.False(settings.Relay.HasRooms);
        Assert.Equal((5, 2048, 3072), (settings.MaxClients, settings.MaxMessageBytes, settings.QueueBytes));
        Assert.Equal(["https://a.example", "https://b.example"], settings.AllowedOrigins);
        Assert.Equal(new MessageLimit { MaxMessages = 7, Window = TimeSpan.FromSeconds(2), IsDropping = true }, settings.MessageLimit);
        Assert.Null(ClientSettings.Create("hypertoken.relay.rate-limit.on-exceeded = off").MessageLimit);
    }

    [Theory]
    [InlineData("\"https://app.example\"")]
    [InlineData("[\"https://app.example/\", \"HTTPS://App.Example:443\"]")]
    public void Origins_should_be_read_as_browsers_send_them(string setting)
    {
        var origins = ClientSettings.Create($"hypertoken.relay.allowed-origins = {setting}").AllowedOrigins;
        Assert.Equal("https://app.example", Assert.Single(origins.Distinct()));
    }

    [Theory]
    [InlineData("stun:stun.example", true)]
    [InlineData("stuns:stun.example:5349", true)]
    [InlineData("turn:192.0.2.1:3478?transport=tcp", true)]
    [InlineData("turns:[2001:db8::1]:5349?transport=udp", true)]
    [InlineData("stun:stun.example?transport=udp", false)]
    [InlineData("turn:turn.example?transport=sctp", false)]
    [InlineData("turn://turn.example", false)]
    [InlineData("turn:name@turn.example", false)]
    [InlineData("turn:turn.example:port", false)]
    [InlineData("turn:turn.example/path", false)]
    [InlineData("turn:", false)]
    [InlineData("https://turn.example", false)]
    public void Servers_for_ICE_should_be_those_that_browsers_accept(string server, bool isAllowed)
    {
        var config = $$"""hypertoken.relay.ice { servers = ["{{server}}"], turn-secret = sixteen-letters- }""";
        if (isAllowed)
            Assert.Equal([server], ClientSettings.Create(config).Relay.Ice.Servers);
        else
            Assert.Throws<HyperTokenConfigurationException>(() => ClientSettings.Create(config));
    }

    [Theory]
    [InlineData("codec = xml", "hypertoken.relay.codec is 'xml'; allowed: json, binary.")]
    [InlineData("rate-limit.on-exceeded = warn", "hypertoken.relay.rate-limit.on-exceeded is 'warn'; allowed: close, drop, off.")]
    [InlineData("max-clients = 0", "hypertoken.relay.max-clients is '0'; allowed: a whole number from 1 to 1000000.")]
    [InlineData(
        "allowed-origins = app.example",
        "hypertoken.relay.allowed-origins is 'app.example'; allowed: the origins of web pages, such as https://app.example.")]
    [InlineData(
        "allowed-origins = \"https://app.example/page\"",
        "hypertoken.relay.allowed-origins is 'https://app.example/page'; allowed: the origins of web pages, such as https://app.example.")]
    [InlineData(
        "client-token = short",
        "hypertoken.relay.client-token is not a good secret; allowed: at least 16 printable ASCII characters without spaces.")]
    [InlineData(
        "ice.servers = turn.example",
        "hypertoken.relay.ice.servers is 'turn.example'; allowed: "
        + "STUN and TURN servers, such as stun:stun.example:3478 or turn:turn.example:3478?transport=tcp.")]
    [InlineData(
        "ice.servers = \"turn:turn.example\"",
        "hypertoken.relay.ice.turn-secret is empty; allowed: the secret of turn:turn.example (static-auth-secret of coturn).")]
    [InlineData(
        "ice.turn-secret = short",
        "hypertoken.relay.ice.turn-secret is not a good secret; allowed: at least 16 printable ASCII characters without spaces.")]
    [InlineData("ice.turn-lifetime = 0 s", "hypertoken.relay.ice.turn-lifetime is '0 s'; allowed: a duration from 1 m to 7 d.")]
    [InlineData("rate-limit.max = 5", "hypertoken.relay.rate-limit.max is not a setting; allowed: max-messages, on-exceeded, window.")]
    public void A_wrong_value_should_be_named_with_what_is_allowed(string setting, string message) =>
        Assert.Equal(
            message,
            Assert.Throws<HyperTokenConfigurationException>(() => ClientSettings.Create($"hypertoken.relay {{ {setting} }}")).Message);
}
