using System.Security.Cryptography;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Real relays and a room of pages that forward for each other, in virtual time.</summary>
internal sealed class ForwardingRoom
{
    public const int PayloadBytes = 100_000;

    /// <summary>The bytes per second that each page can send: 20 Mbit/s.</summary>
    public const double Upload = 2_500_000;

    private readonly Dictionary<(RelayMachine, long), VirtualChannel> _channels = [];
    private readonly Dictionary<ReadOnlyMemory<byte>, string> _hashes = [];

    public ForwardingRoom(ulong seed = 1, int relays = 1, RelaySettings? settings = null)
    {
        Network = VirtualNetwork.ForRelays(seed, settings);
        Relays = [.. Enumerable.Range(0, relays).Select(index => Network.Start((ulong)index))];
        Wait(2);
        Publisher = Enter(1, ForwardingRole.None, Relays[^1])[0];
    }

    public VirtualNetwork Network { get; }

    public RelayMachine[] Relays { get; }

    public RelayCounters Counters => Relays[0].Component.Counters;

    /// <summary>A page at the last relay that takes no part in forwarding.</summary>
    public VirtualVisitor Publisher { get; }

    public List<VirtualVisitor> Visitors { get; } = [];

    public VirtualVisitor[] Forwarders => [.. Visitors.Where(visitor => visitor.IsForwarder)];

    public VirtualVisitor Root => Forwarders.First(visitor => visitor.Parent is null);

    public VirtualVisitor Branch => Forwarders.First(visitor => visitor.Parent is not null);

    public VirtualVisitor Leaf => Branch.Socket.Children.First();

    /// <summary>The bytes that the relays have sent to pages, including WebSocket frame headers.</summary>
    public long RelayBytes { get; set; }

    /// <summary>Lets pages enter, and waits until their links are open.</summary>
    public VirtualVisitor[] Enter(
        int count, ForwardingRole offer = ForwardingRole.Forward, RelayMachine? relay = null, bool wantsList = false)
    {
        var wish = new RoomJoinOptions("HALL") { WantsMemberList = wantsList };
        var entered = Enumerable.Range(0, count).Select(_ => new VirtualVisitor(this, relay ?? Relays[0], wish, offer)).ToArray();
        Visitors.AddRange(entered);
        Wait(2);
        return entered;
    }

    public void Leave(VirtualVisitor visitor)
    {
        Visitors.Remove(visitor);
        visitor.Page.Leave();
    }

    public void Wait(double seconds) => Network.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Broadcasts from the speaker, and returns how many copies of each broadcast the relays have sent meanwhile.</summary>
    public double Publish(int broadcasts, double pause = 1)
    {
        var before = RelayBytes;
        for (var i = 0; i < broadcasts; i++)
        {
            Publisher.Page.Broadcast(PayloadBytes);
            Wait(pause);
        }

        return (double)(RelayBytes - before) / broadcasts / PayloadBytes;
    }

    /// <summary>Checks that, after the longest time limit, all have each broadcast once and in order, and no relay keeps one.</summary>
    public void AssertComplete()
    {
        Wait(11);
        foreach (var author in Visitors.Select(visitor => visitor.Page).Where(page => page.Broadcasts > 0))
        {
            foreach (var page in Visitors.Select(visitor => visitor.Page).Where(page => page != author))
                Assert.Equal(Enumerable.Range(1, author.Broadcasts), page.PayloadsBySender.GetValueOrDefault(author.Id) ?? []);
        }

        Assert.All(Network.Relays, relay => Assert.Equal(0, relay.Component.Rooms.Forwarding.RetainedBytes));
        Assert.All(Visitors, visitor => Assert.InRange(visitor.Socket.Children.Count(), 0, 6));
    }

    public VirtualChannel ChannelOf(RelayMachine relay, long id) =>
        _channels.GetValueOrDefault((relay, id)) ?? (_channels[(relay, id)] = new VirtualChannel(id));

    /// <summary>Pages share the bytes of a payload, so they can share its hash.</summary>
    public string HashOf(ReadOnlyMemory<byte> content) =>
        _hashes.GetValueOrDefault(content) ?? (_hashes[content] = Convert.ToBase64String(SHA256.HashData(content.Span)));
}
