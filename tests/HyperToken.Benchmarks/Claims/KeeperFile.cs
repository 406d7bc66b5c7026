using Akka.Actor;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Benchmarks.Claims;

/// <summary>A keeper's key and file in the temporary folder. It is filled through the internal store, without a network.</summary>
internal sealed class KeeperFile : IDisposable
{
    /// <summary>Only these coins are asked for, so the others repeat a signature. A keeper does not verify its own file.</summary>
    private const int MaxGenuine = 200_000;

    private const int BatchLength = 250_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hypertoken-claims");

    /// <summary>The number of coins that a <see cref="ClaimAuthor"/> can find. Their keys are spread over the whole file.</summary>
    public int Genuine { get; private set; }

    public long Bytes => _folder.GetFiles().Sum(file => file.Length);

    private string KeyPath => Path.Combine(_folder.FullName, "peer.key");

    private string ClaimsPath => Path.Combine(_folder.FullName, "claims.db");

    public async Task FillAsync(int claims)
    {
        using KeyPair keeper = KeyFile.LoadOrCreate(KeyPath), author = KeyPair.Generate();
        var system = ActorSystem.Create("filler", "akka.loglevel = WARNING");
        var table = (await system.HyperToken().ClaimFiles.OpenAsync(ClaimsPath)).TableOf(keeper.Id);
        var until = DateTimeOffset.UtcNow.AddDays(30);
        var signature = author.Sign([]);
        var spacing = Math.Max(1, claims / MaxGenuine);

        // As after a life alone, so that it need not wait for neighbours.
        table.Transact(() => table.Neighbours = []);
        foreach (var batch in Enumerable.Range(0, claims).Chunk(BatchLength))
        {
            table.Transact(() =>
            {
                foreach (var claim in batch.Select(Create).OrderBy(claim => claim.Key))
                    table.Replace(claim.Key, [new StoredClaim(claim, SourceId.None)]);
            });
        }

        await system.Terminate();

        Claim Create(int number) => number % spacing == 0
            ? Claim.Sign(author, Claim.KeyOf(ClaimAuthor.KeyOf(Genuine++)), ClaimAuthor.Value, until)
            : Claim.FromWire(Claim.KeyOf($"other {number}"), until.ToUnixTimeSeconds(), ClaimAuthor.Value, author.PublicKey, signature);
    }

    public PeerProcess StartKeeper() => new(PeerProcess.OwnProgram(), "--key", KeyPath, "--claims", ClaimsPath);

    public void Dispose() => _folder.Delete(recursive: true);
}
