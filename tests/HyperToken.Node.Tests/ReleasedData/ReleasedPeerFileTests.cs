using System.Text;
using Akka.Actor;
using HyperToken.Bootstrap;
using HyperToken.Node.CommandLine;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Tests.ReleasedData;

/// <summary>The keys, contacts, secrets and claims of every release open whole.</summary>
public sealed class ReleasedPeerFileTests
{
    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "77d5c31", MemberType = typeof(ReleasedFiles))]
    public void A_key_should_give_the_peer_its_id(string commit)
    {
        using var files = new ReleasedFiles(commit);

        using var keys = KeyFile.LoadOrCreate(files.PathOf("peer.key"));

        Assert.Equal(File.ReadAllText(files.PathOf("peer.id")).Trim(), keys.Id.ToString());
    }

    [Theory]
    [InlineData("77d5c31", 24110)]
    [InlineData("bb3fb8d", 24120)]
    [InlineData("5c140d6a", 24130)]
    [InlineData("2f6d450c", 24140)]
    [InlineData("f8387604", 24150)]
    [InlineData("6b3b4bc2", 24160)]
    [InlineData("9c241c00", 24170)]
    public async Task Contacts_should_be_read_without_a_warning(string commit, int port)
    {
        using var files = new ReleasedFiles(commit);

        var contacts = await SavedContacts.OpenAsync(files.PathOf("contacts.txt"), CancellationToken.None);

        Assert.Equal([$"ws://127.0.0.1:{port}/overlay"], contacts.Addresses);
        Assert.Null(contacts.Warning);
    }

    [Theory]
    [InlineData("5c140d6a")]
    [InlineData("6b3b4bc2")]
    [InlineData("9c241c00")]
    public void A_list_of_secrets_should_be_read_in_its_order(string commit)
    {
        using var files = new ReleasedFiles(commit);
        var lines = File.ReadAllLines(files.PathOf("secrets.txt"));

        var secrets = SecretFile.Read("--secret-file", files.PathOf("secrets.txt"), maxCount: 2);

        Assert.Equal([lines[0], lines[1]], secrets);
    }

    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "bb3fb8d", MemberType = typeof(ReleasedFiles))]
    public async Task A_peer_should_keep_its_claims_and_their_contradiction(string commit)
    {
        using var files = new ReleasedFiles(commit);
        using var keys = KeyFile.LoadOrCreate(files.PathOf("peer.key"));
        var system = ActorSystem.Create("test", $"""hypertoken.claims.file = "{files.PathOf("claims.db")}", akka.loglevel = WARNING""");
        try
        {
            system.HyperToken().Clock.WallClock = new ClockFrom(new DateTimeOffset(2126, 12, 16, 0, 0, 0, TimeSpan.Zero));
            var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys, Address = "ws://127.0.0.1:4100/overlay" });
            await peer.JoinAsync([]);

            Assert.Equal(["to Bob"], await ValuesOfAsync(peer, "coin 1", ClaimVerdict.Claimed));
            Assert.Equal(["to Bob", "to Carol"], await ValuesOfAsync(peer, "coin 2", ClaimVerdict.Contradicted));
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static async Task<IEnumerable<string>> ValuesOfAsync(HyperTokenPeer peer, string key, ClaimVerdict verdict)
    {
        var found = await peer.FindClaimAsync(key);
        Assert.Equal((verdict, null), (found.Verdict, found.Reason));
        Assert.All(found.Claims, claim => Assert.True(claim.Verify()));
        Assert.All(found.Claims, claim => Assert.Equal(new DateTime(2127, 10, 11), claim.Until.Date));
        return found.Claims.Select(claim => Encoding.UTF8.GetString(claim.Value.Span)).Order();
    }
}
