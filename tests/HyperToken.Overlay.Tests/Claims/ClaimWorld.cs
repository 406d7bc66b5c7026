using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Keepers in processes of their own, by default with files.</summary>
internal sealed class ClaimWorld(ulong seed = 1)
{
    public static readonly TimeSpan Month = TimeSpan.FromDays(30);

    private readonly List<Keeper> _keepers = [];

    public VirtualNetwork Network { get; } = new(seed: seed);

    /// <summary>The settings of the keepers that start next; by default those of a private network.</summary>
    public ClaimSettings Settings { get; set; } = new() { SharesByAddress = false };

    public bool HasFiles { get; set; } = true;

    public Func<Claim, MessageVerdict?>? Validator { get; set; }

    public Keeper[] Alive => [.. _keepers.Where(keeper => keeper.Node.IsAlive)];

    public static PeerId Coin(int number) => Claim.KeyOf($"coin {number}");

    public Keeper Add()
    {
        _keepers.Add(new Keeper(Network, Settings, HasFiles ? new VirtualDisk() : null, Validator));
        return _keepers[^1];
    }

    /// <summary>Starts keepers one after another, and waits until they are ready. Without a seed they begin a network.</summary>
    public Keeper[] Start(int count, Keeper? through = null)
    {
        Keeper[] started = [.. Enumerable.Range(0, count).Select(_ => Add())];
        foreach (var keeper in started)
        {
            keeper.Join(through ?? started[0]);
            Network.RunFor(TimeSpan.FromMilliseconds(50));
        }

        Network.RunUntilSettled(() => started.All(keeper => keeper.IsReady));
        return started;
    }

    public Claim Sign(PeerId key, byte value = 1, TimeSpan? lifetime = null, KeyPair? author = null) =>
        Claim.Sign(author ?? Make.Alice, key, [value], Network.Now.ToDate(DateTimeOffset.UnixEpoch) + (lifetime ?? Month));

    public ClaimResult Spend(Keeper at, PeerId key, byte value = 1) => Ask(at, [(key, Sign(key, value))])[0];

    public ClaimResult[] Spend(Keeper at, IEnumerable<Claim> claims) => Ask(at, [.. claims.Select(claim => (claim.Key, (Claim?)claim))]);

    public ClaimResult Find(Keeper at, PeerId key) => Ask(at, [(key, null)])[0];

    public ClaimResult[] Find(Keeper at, IEnumerable<PeerId> keys) => Ask(at, [.. keys.Select(key => (key, (Claim?)null))]);

    /// <summary>Puts one of Alice's records.</summary>
    public ClaimResult Put(Keeper at, string name, byte value, TimeSpan? lifetime = null, int length = 1) =>
        Ask(at, NamedRecordCall.Put(Make.Alice, name, Enumerable.Repeat(value, length).ToArray(), lifetime ?? Month));

    /// <summary>Gets one of Alice's records. The value is its first byte, and null unless the record was found.</summary>
    public (ClaimVerdict Verdict, int? Value) Get(Keeper at, string name)
    {
        var result = Ask(at, NamedRecordCall.Get(Make.Alice.Id, name));
        return (result.Verdict, result.Verdict == ClaimVerdict.Claimed ? result.Claims.Single().Value.Span[0] : null);
    }

    public ClaimResult Ask(Keeper at, NamedRecordCall call)
    {
        ClaimResult? result = null;
        at.Ask(call, ended => result = ended);
        Network.RunUntil(() => result is not null);
        return result!;
    }

    /// <summary>Lets the calls wait their turn, as a host does.</summary>
    private ClaimResult[] Ask(Keeper at, (PeerId Key, Claim? Claim)[] calls)
    {
        var results = new ClaimResult[calls.Length];
        int begun = 0, ended = 0;
        while (begun < Math.Min(calls.Length, 16))
            BeginNext();

        Network.RunUntil(() => ended == calls.Length);
        return results;

        void BeginNext()
        {
            var index = begun++;
            at.Ask(calls[index].Key, calls[index].Claim, result =>
            {
                results[index] = result;
                ended++;
                if (begun < calls.Length)
                    BeginNext();
            });
        }
    }
}
