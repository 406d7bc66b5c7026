using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Tests;

public sealed class SqliteClaimsTests : IDisposable
{
    private static readonly PeerId Peer = PeerId.Derive(1, 1);
    private static readonly KeyPair Alice = KeyPair.Generate();
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    [Fact]
    public void A_file_should_hold_the_latest_claims_of_each_key_and_peer()
    {
        var (first, second) = (Claimed("coin 1", 1), Claimed("coin 1", 2));
        using (var file = new SqliteClaims(Path("claims")))
        {
            file.Write([Kept(Peer, first), Kept(PeerId.Derive(1, 2), second)]);
            file.Write([Kept(Peer, first, second), Kept(Peer, Claimed("coin 2", 1))]);
            file.Write([new KeyClaims(Peer, Claim.KeyOf("coin 2"), [])]);
        }

        using var again = new SqliteClaims(Path("claims"));
        Assert.Equal([first.ToByteArray(), second.ToByteArray()], again.Read(Peer));
        Assert.Equal([second.ToByteArray()], again.Read(PeerId.Derive(1, 2)));
    }

    [Fact]
    public void Claims_that_have_ended_should_be_gone_at_the_next_start()
    {
        using (var file = new SqliteClaims(Path("claims")))
            file.Write([Kept(Peer, Claimed("coin 1", 1, days: -1)), Kept(Peer, Claimed("coin 2", 1))]);

        using var again = new SqliteClaims(Path("claims"));
        Assert.Single(again.Read(Peer));
    }

    /// <summary>Old files must stay readable. This one was written by the first version that had claim files.</summary>
    [Fact]
    public void The_format_should_be_the_one_that_others_have_on_their_disks()
    {
        new SqliteClaims(Path("claims")).Dispose();
        using var database = Database("claims");
        using var command = database.CreateCommand();
        command.CommandText = "SELECT (SELECT application_id FROM pragma_application_id) || ' ' || (SELECT user_version FROM "
            + "pragma_user_version) || ' ' || (SELECT group_concat(name) FROM pragma_table_info('claims'))";
        Assert.Equal("1213490028 1 peer,key,until,claim", command.ExecuteScalar());
    }

    [Fact]
    public void A_file_that_cannot_be_used_should_be_refused_with_a_reason_and_left_alone()
    {
        File.WriteAllText(Path("letter"), new string('x', 5000));
        Refused("letter", "holds something else");
        Assert.StartsWith("xxx", File.ReadAllText(Path("letter")));

        Run("shop", "CREATE TABLE orders (id)");
        var shop = File.ReadAllBytes(Path("shop"));
        Refused("shop", "is a database of another program");
        Assert.Equal(shop, File.ReadAllBytes(Path("shop")));

        new SqliteClaims(Path("later")).Dispose();
        Run("later", "PRAGMA user_version = 2");
        Refused("later", "in format 2; this one knows formats up to 1");

        Refused("missing/claims", "its folder does not exist");
        Refused("", "it is a folder");

        using var open = new SqliteClaims(Path("open"));
        Refused("open", "it is in use");
    }

    [Fact]
    public void Others_should_be_able_to_copy_a_file_that_is_in_use()
    {
        var claim = Claimed("coin 1", 1);
        using var file = new SqliteClaims(Path("claims"));
        Run("claims", $"VACUUM INTO '{Path("empty")}'");
        file.Write([Kept(Peer, claim)]);
        Run("claims", $"VACUUM INTO '{Path("copy")}'");
        file.Write([Kept(Peer, Claimed("coin 2", 1))]);

        using var copy = new SqliteClaims(Path("copy"));
        Assert.Equal([claim.ToByteArray()], copy.Read(Peer));
        Assert.Equal(2, file.Read(Peer).Count);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Claim Claimed(string key, byte value, int days = 1) =>
        Claim.Sign(Alice, Claim.KeyOf(key), [value], DateTimeOffset.UtcNow.AddDays(days));

    private static KeyClaims Kept(PeerId peer, params Claim[] claims) => new(peer, claims[0].Key, claims);

    private string Path(string name) => System.IO.Path.Combine(_folder, name);

    private void Refused(string name, string reason) =>
        Assert.Contains(reason, Assert.Throws<ClaimFileException>(() => new SqliteClaims(Path(name))).Message);

    private void Run(string name, string text)
    {
        using var database = Database(name);
        using var command = database.CreateCommand();
        command.CommandText = text;
        command.ExecuteNonQuery();
    }

    private SqliteConnection Database(string name)
    {
        var database = new SqliteConnection($"Data Source={Path(name)};Pooling=False");
        database.Open();
        return database;
    }
}
