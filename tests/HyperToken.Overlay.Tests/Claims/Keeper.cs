using System.Net;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Hosts the claims of a node as a live peer's actor does: with a file, a validator and a life cycle.</summary>
internal sealed class Keeper
{
    private readonly VirtualNetwork _network;
    private readonly ClaimSettings _settings;
    private readonly Dictionary<uint, Action<ClaimResult>> _calls = [];
    private Action<ClaimResult>? _starting;
    private bool _hasJoined;

    public Keeper(VirtualNetwork network, ClaimSettings settings, VirtualDisk? disk, Func<Claim, MessageVerdict?>? validator)
    {
        _network = network;
        _settings = settings;
        Disk = disk;
        Validator = validator;
        Node = network.Add(network.Settings with { Claims = settings }, address: $"ws://10.0.0.1:{4000 + network.Nodes.Count}");
        Node.Signalled = OnSignal;
        Host();
    }

    public VirtualNode Node { get; }

    public VirtualDisk? Disk { get; private set; }

    public Func<Claim, MessageVerdict?>? Validator { get; }

    public ClaimStore Store { get; private set; } = null!;

    /// <summary>The keys of the contradictions that the application has heard of.</summary>
    public HashSet<PeerId> Contradicted { get; } = [];

    public int Keys => Node.Peer.Peer.Features.ClaimKeysKept;

    public Holding Holding => Node.Peer.Peer.Features.MeasureClaims();

    public bool IsReady => _hasJoined && Holding.IsSettled;

    public void Join(params IEnumerable<Keeper> seeds)
    {
        Contact[] contacts = [.. seeds.Where(seed => seed != this).Select(seed => seed.Node.Contact)];
        Node.Do(peer => peer.Join(contacts, _network.Now));
    }

    /// <summary>Stores claims before the peer starts, as if they were in its file.</summary>
    public void Preload(IEnumerable<Claim> claims)
    {
        var sender = new Sender(SourceId.None, IsKeeper: true);
        Store.Transact(() => claims.ToList().ForEach(claim => Store.Put(claim, sender)), _network.Now.ToDate(DateTimeOffset.UnixEpoch));
    }

    /// <summary>Makes a claim, or finds those of a key. A crash swallows the result.</summary>
    public void Ask(PeerId key, Claim? claim, Action<ClaimResult> then) =>
        Call(peer => claim is null ? peer.FindClaims(key, _network.Now) : peer.MakeClaim(claim, _network.Now), then);

    /// <summary>Puts or gets a record. A crash swallows the result.</summary>
    public void Ask(NamedRecordCall call, Action<ClaimResult> then) => Call(peer => peer.AskKeepers(call, _network.Now), then);

    /// <summary>Returns the claims under a key, including those that have expired since its last sweep.</summary>
    public Claim[] Stored(PeerId key) => Array.ConvertAll(Store.Table.Find(key, out _), each => each.Claim);

    public void Restart(bool keepsDisk)
    {
        Disk = keepsDisk || Disk is null ? Disk : new VirtualDisk();
        _calls.Clear();
        _hasJoined = false;
        Node.Restart(keepsMemory: false);
        Host();
    }

    public void SetDraining(bool isDraining) => Use(peer => peer.Handle(new HostCommand.SetDraining(isDraining), _network.Now, Node));

    /// <summary>Stops after a goodbye to all neighbours, with which a hand-over has opened links.</summary>
    public void Leave()
    {
        foreach (var neighbour in Node.Peer.Peer.Neighbours.Table.Closest(Node.Id, KeeperView.NeighbourCount))
            Node.Send(neighbour, GoodbyeFrame.Instance);

        Node.IsAlive = false;
    }

    /// <summary>A <see cref="LocalPeer"/> reads its component's deadline again only after an input of its own.</summary>
    public void Use(Action<PeerComponent> input) => Node.Do(peer =>
    {
        input(peer.Peer);
        peer.Advance(_network.Now);
    });

    private void Call(Func<LocalPeer, uint> start, Action<ClaimResult> then) => Node.Do(peer =>
    {
        _starting = then;
        var number = start(peer);
        if (_starting is not null)
            _calls.Add(number, then);

        _starting = null;
    });

    private void Host()
    {
        Store = new ClaimStore(Disk ?? (IClaimTable)new MemoryClaimTable(), _settings);
        Node.Peer.Peer.Neighbours.ReadLinksFrom(new LinksFrom(id => new IPAddress((uint)id.Prefix)));
        var hosting = new ClaimHosting { Store = Store, HasValidator = Validator is not null };
        Node.Peer.Peer.Handle(new HostCommand.HostClaims(hosting), _network.Now, Node);
    }

    private void OnSignal(PeerSignal signal)
    {
        switch (signal)
        {
            case JoinCompleted when !_hasJoined:
                Later(_ =>
                {
                    if (!_hasJoined)
                        Node.Peer.Peer.Handle(new HostCommand.CatchUpOnClaims(), _network.Now, Node);

                    _hasJoined = true;
                });
                break;
            case ClaimBatch batch:
                Later(peer => peer.Handle(new ClaimBatchDone(batch, TryRun(batch)), _network.Now));
                break;
            case ClaimToJudge request:
                Later(peer => peer.Handle(new ClaimJudged(request.Claim, Validator!(request.Claim)), _network.Now));
                break;
            case ClaimConflict conflict:
                Contradicted.Add(conflict.First.Key);
                break;
            case ClaimCompleted completed:
                if (!_calls.Remove(completed.Number, out var then))
                    (then, _starting) = (_starting!, null);

                _network.After(TimeSpan.Zero, () => then(completed.Result));
                break;
        }
    }

    private static bool TryRun(ClaimBatch batch)
    {
        try
        {
            batch.Run();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Gives the peer an input after a moment, unless it has restarted meanwhile.</summary>
    private void Later(Action<LocalPeer> input)
    {
        var started = Node.Peer;
        _network.After(_network.Delay(), () => Node.Do(peer =>
        {
            if (peer != started)
                return;

            input(peer);
            peer.Advance(_network.Now);
        }));
    }
}
