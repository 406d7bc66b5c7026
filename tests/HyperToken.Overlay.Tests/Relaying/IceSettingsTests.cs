using System.Text;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

public sealed class IceSettingsTests
{
    private const string Client = "peer-exeub2dtfm4d5ulc9uu4rj2rc";
    private static readonly DateTimeOffset NewYear = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The password is what <c>openssl dgst -sha1 -hmac SECRET -binary | base64</c> makes of the name.</summary>
    [Fact]
    public void Each_client_gets_a_password_that_a_TURN_server_derives_from_the_secret_too() => Assert.Equal(
        new TurnCredentials($"1767225600:{Client}", "H0RGZSYgsTUILs0ikCGRRpzJ/fY="),
        TurnCredentials.Create("north-of-sixteen-letters", Client, NewYear));

    [Fact]
    public void Browsers_get_the_servers_in_their_form_and_credentials_for_TURN_only()
    {
        var settings = new IceSettings
        {
            Servers = ["turn:t.example", "stun:s.example", "turns:t.example?transport=tcp"],
            TurnSecret = "north-of-sixteen-letters",
            TurnLifetime = TimeSpan.FromHours(1),
        };

        Assert.Equal(
            """[{"urls":["stun:s.example"]},{"urls":["turn:t.example","turns:t.example?transport=tcp"],"""
            + $$"""
            "username":"1767225600:{{Client}}","credential":"H0RGZSYgsTUILs0ikCGRRpzJ/fY="}]
            """,
            Json(settings, NewYear.AddHours(-1)));
    }

    [Theory]
    [InlineData("", "[]")]
    [InlineData("stun:s.example", """[{"urls":["stun:s.example"]}]""")]
    public void Without_TURN_servers_there_is_no_password(string server, string json) =>
        Assert.Equal(
            json, Json(new IceSettings { Servers = server.Length == 0 ? [] : [server], TurnSecret = "north-of-sixteen-letters" }, NewYear));

    private static string Json(IceSettings settings, DateTimeOffset now) => Encoding.UTF8.GetString(settings.ToJson(Client, now));
}
