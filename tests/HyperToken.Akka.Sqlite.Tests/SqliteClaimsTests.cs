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
        var other = PeerId.Derive(1, 2);
        using (var file = new SqliteClaims(Path("claims")))
        {
            Write(file, first);
            Use(file, table => table.Replace(second.Key, [new(second, default)]), other);
            Write(file, first, second);
            Write(file, Claimed("coin 2", 1));
            Use(file, table => table.Replace(Claim.KeyOf("coin 2"), []));
            Use(file, table => (table.Neighbours, table.BannedAuthors) = ([], [other, Peer]));
        }

        using var again = new SqliteClaims(Path("claims"));
        Assert.Equal([first.ToByteArray(), second.ToByteArray()], Read(again));
        Assert.Equal([second.ToByteArray()], Read(again, other));
        Use(again, table => Assert.Equal([other, Peer], [.. table.Neighbours!, .. table.BannedAuthors]));
        Use(again, table => Assert.Equal((null, 0), (table.Neighbours, table.BannedAuthors.Count)), other);
    }

    [Fact]
    public void Claims_that_have_ended_should_be_gone_at_the_next_start()
    {
        using (var file = new SqliteClaims(Path("claims")))
        {
            Write(file, Claimed("coin 1", 1, days: -1));
            Write(file, Claimed("coin 2", 1));
        }

        using var again = new SqliteClaims(Path("claims"));
        Assert.Single(Read(again));
    }

    [Fact]
    public void A_transaction_that_fails_should_change_nothing()
    {
        using var file = new SqliteClaims(Path("claims"));
        var claim = Claimed("coin 1", 1);

        Assert.Throws<IOException>(() => Use(file, table =>
        {
            table.Replace(claim.Key, [new(claim, default)]);
            throw new IOException("The disk fails.");
        }));

        Assert.Empty(Read(file));
    }

    [Fact]
    public void A_changed_byte_should_be_noticed_without_verifying_the_claim()
    {
        using var file = new SqliteClaims(Path("claims"));
        var claim = Claimed("coin 1", 1);
        Write(file, claim);
        var bytes = claim.ToByteArray();
        bytes[^1]++;

        Run("claims", $"UPDATE claims SET claim = x'{Convert.ToHexString(bytes)}'");

        Use(file, table => Assert.Equal((0, true), (table.Find(claim.Key, out var isDamaged).Length, isDamaged)));
    }

    [Fact]
    public void A_file_with_the_first_columns_only_should_open_whole_and_name_its_damaged_claims()
    {
        Claim[] claims = [Claimed("coin 1", 1), Claimed("coin 1", 2)];
        var rows = claims.Select(claim => Convert.ToHexString(claim.ToByteArray())).Append("0a0b")
            .Select(hex => $"(x'{Peer}', x'{claims[0].Key}', {claims[0].Until.ToUnixTimeSeconds()}, x'{hex}')");
        Run("claims", "PRAGMA application_id = 1213490028; PRAGMA user_version = 1; CREATE TABLE claims (peer, key, until, claim)");
        Run("claims", $"INSERT INTO claims VALUES {string.Join(',', rows)}");

        using var file = new SqliteClaims(Path("claims"));

        Assert.Equal(claims.Select(claim => claim.ToByteArray()), Read(file));
        Use(file, table =>
            Assert.Equivalent(claims.Select(claim => $"{new StoredClaim(claim, default).Row}"), TextsOf(table), strict: true));
        Assert.StartsWith("1 claims in", file.Warning);

        static string[] TextsOf(IClaimTable table) => Array.ConvertAll(AllOf(table), row => $"{row}");
    }

    /// <summary>Other programs read the table, so it may only gain columns.</summary>
    [Fact]
    public void The_format_should_be_the_one_that_others_have_on_their_disks()
    {
        new SqliteClaims(Path("claims")).Dispose();
        using var database = Database("claims");
        using var command = database.CreateCommand();
        command.CommandText = "SELECT (SELECT application_id FROM pragma_application_id) || ' ' || (SELECT user_version FROM "
            + "pragma_user_version) || ' ' || (SELECT group_concat(name) FROM pragma_table_info('claims'))";
        Assert.Equal("1213490028 2 peer,key,until,claim,tag,length,author,source,checksum", command.ExecuteScalar());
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
        Run("later", "PRAGMA user_version = 3");
        Refused("later", "in format 3; this one knows formats up to 2");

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
        Write(file, claim);
        Run("claims", $"VACUUM INTO '{Path("copy")}'");
        Write(file, Claimed("coin 2", 1));

        using var copy = new SqliteClaims(Path("copy"));
        Assert.Equal([claim.ToByteArray()], Read(copy));
        Assert.Equal(2, Read(file).Count);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Claim Claimed(string key, byte value, int days = 1) =>
        Claim.Sign(Alice, Claim.KeyOf(key), [value], DateTimeOffset.UtcNow.AddDays(days));

    private static void Use(SqliteClaims file, Action<IClaimTable> work, PeerId? peer = null)
    {
        var table = file.TableOf(peer ?? Peer);
        table.Transact(() => work(table));
    }

    private static void Write(SqliteClaims file, params Claim[] claims) =>
        Use(file, table => table.Replace(claims[0].Key, [.. claims.Select(claim => new StoredClaim(claim, default))]));

    private static ClaimRow[] AllOf(IClaimTable table) => [.. table.Scan(IdRange.All.First, IdRange.All.Last)];

    private static List<byte[]> Read(SqliteClaims file, PeerId? peer = null)
    {
        var claims = new List<StoredClaim>();
        Use(file, table => claims.AddRange(AllOf(table).DistinctBy(row => row.Key).SelectMany(row => table.Find(row.Key, out _))), peer);
        return claims.ConvertAll(stored => stored.Claim.ToByteArray());
    }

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
