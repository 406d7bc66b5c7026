using System.Text.Json;
using HyperToken.Node.Tests.Simulate;
using HyperToken.Relay.Rooms;
using static HyperToken.Node.Tests.Access.HostedRelay;

namespace HyperToken.Node.Tests.Access;

/// <summary>A removal is worth nothing if the user's token works again after a restart.</summary>
public sealed class RemovedUserTests(Issuer issuer) : IClassFixture<Issuer>, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFolder _copy = new();

    public void Dispose()
    {
        _folder.Dispose();
        _copy.Dispose();
    }

    [Fact]
    public async Task A_removal_and_its_end_are_in_the_folder_when_the_call_returns()
    {
        await using var relay = await StartAsync(_folder);
        await relay.Peer.RemoveUserAsync("ann", TimeSpan.FromHours(1));
        await relay.Peer.RemoveUserAsync("ben", TimeSpan.FromHours(1));
        await relay.Peer.RemoveUserAsync("ben", TimeSpan.Zero);

        // The copy is what a crash would leave now.
        foreach (var file in Directory.GetFiles(_folder.Path, "*.bin"))
            File.Copy(file, Path.Combine(_copy.Path, Path.GetFileName(file)));

        await using var restarted = await StartAsync(_copy);
        await AssertRemovedAsync(restarted, "ann");
        using var ben = await Visitor.EnterAsync(restarted, TokenOf("ben"), "PLAN");
    }

    [Fact]
    public async Task A_relay_saves_the_removals_of_other_relays()
    {
        await using (var relay = await StartAsync(_folder))
        {
            await using var other = await new HostedRelay(issuer).StartAsync(Host.Middleware, Check.Users, Secret);
            await other.JoinAsync(relay);
            using var ann = await Visitor.EnterAsync(relay, TokenOf("ann"), "PLAN");
            await other.Peer.RemoveUserAsync("ann", TimeSpan.FromHours(1));
            await ann.Socket.ReadToEndAsync();
        }

        await using var restarted = await StartAsync(_folder);

        await AssertRemovedAsync(restarted, "ann");
    }

    [Fact]
    public async Task A_relay_admits_no_user_until_it_can_read_who_is_removed()
    {
        var unreadable = Directory.CreateDirectory(Path.Combine(_folder.Path, "removed-users.bin"));
        await using var relay = await StartAsync(_folder);

        Assert.Contains("cannot read its list", await relay.CauseAsync(TokenOf("ann")));

        unreadable.Delete();
        await Poll.UntilAsync(async () => !(await relay.CauseAsync(TokenOf("ann"))).Contains("cannot read"), "it tries again");
        using var ann = await Visitor.EnterAsync(relay, TokenOf("ann"), "PLAN");
    }

    private Task<HostedRelay> StartAsync(TemporaryFolder folder) => new HostedRelay(issuer).StartAsync(
        Host.Middleware, Check.Users, $"{Secret}\nhypertoken.relay.room.folder = {JsonSerializer.Serialize(folder.Path)}");

    private async Task AssertRemovedAsync(HostedRelay relay, string user)
    {
        var refusal = await Record.ExceptionAsync(() => Visitor.TryConnectAsync(relay, TokenOf(user)));
        Assert.Contains("been removed", refusal?.Message);
    }

    private string TokenOf(string user) => issuer.Sign(new { sub = user, rooms = "*" });
}
