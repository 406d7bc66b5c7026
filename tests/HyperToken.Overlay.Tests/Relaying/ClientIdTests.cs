using HyperToken.Overlay.Identity;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

public sealed class ClientIdTests
{
    [Theory]
    [InlineData(0UL, 0UL)]
    [InlineData(1UL, 42UL)]
    [InlineData(2UL, ulong.MaxValue)]
    public void An_id_leads_to_the_clients_relay(ulong relay, ulong secret)
    {
        var home = PeerId.Derive(1, relay);

        var id = ClientId.Create(home, secret);

        Assert.Matches("^peer-[0-9a-z]{25}$", id);
        Assert.True(ClientId.TryReadHome(id, out var read));
        Assert.Equal(home.Prefix, read);
    }

    [Theory]
    [InlineData("")]
    [InlineData("peer-")]
    [InlineData("peer-mk5ab1cd-x7y2z")]
    [InlineData("peer-zzzzzzzzzzzzzzzzzzzzzzzzz")]
    [InlineData("peer-000000000000000000000000A")]
    [InlineData("room-0000000000000000000000000")]
    public void An_id_that_no_relay_has_issued_names_no_relay(string id) => Assert.False(ClientId.TryReadHome(id, out _));
}
