using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Tests.Faults;

/// <summary>Live peers, and a silent peer that the test plays: it announces itself, and answers no request.</summary>
public abstract class FaultTestKit : LiveTestKit
{
    /// <summary>Time-outs so long that requests to the silent peer stay pending between the steps of a test on a busy machine.</summary>
    private const string LongTimeoutHocon =
        "hypertoken { kademlia.query-give-up = 20 s, kademlia.ping-timeout = 20 s, route.timeout = 20 s }\n";

    protected FaultTestKit(string hocon = "")
        : base(LongTimeoutHocon + hocon)
    {
    }

    protected static HyperTokenSettings LongTimeoutSettings(string hocon) => Settings(LongTimeoutHocon + hocon);

    protected static Contact Silent { get; } = new(PeerId.Derive(9, 9));

    /// <summary>Opens a link to a peer as the silent peer. The test actor receives the replies.</summary>
    private protected ILink Dial(HyperTokenPeer peer)
    {
        Assert.True(Extension.InProcessNetwork.TryDial(
            Extension.InProcessNetwork.Listen(Silent, TestActor), peer.Id, Extension.Settings.Link, null, Instant.Zero, out var link));
        return link;
    }

    /// <summary>Brings the silent peer into a peer's table, so that lookups, messages and rounds wait for it.</summary>
    private protected async Task<ILink> IntroduceSilentAsync(HyperTokenPeer peer)
    {
        var link = Dial(peer);
        link.TrySend(FrameCodec.Encode(new PongFrame(1)), Instant.Zero);
        await AwaitAssertAsync(async () => Assert.NotNull((await peer.InspectAsync()).Table.Find(Silent.Id)), WaitTimeout);
        return link;
    }

    /// <summary>Waits until a peer has sent a request to the silent peer.</summary>
    private protected async Task<TFrame> AskedSilentAsync<TFrame>()
        where TFrame : Frame
    {
        while (true)
        {
            var arrived = (FrameArrived)await FishForMessageAsync(message => message is FrameArrived, WaitTimeout);
            Assert.Equal(FrameError.None, FrameCodec.TryDecode(arrived.Bytes, 1 << 20, out var frame));
            if (frame is TFrame asked)
                return asked;
        }
    }

    protected static async Task<IReadOnlyList<Contact>> ContactsOf(HyperTokenPeer peer)
    {
        NeighbourSnapshot table = (await peer.InspectAsync()).Table;
        return table.Closest(peer.Id, table.Count);
    }

    /// <summary>The actor of a child, watched by the test.</summary>
    protected async Task<IActorRef> WatchChildAsync(HyperTokenPeer peer, string name) => Watch(await ChildOf(peer, name));

    /// <summary>Ends when the peer answers again.</summary>
    protected static async Task CrashAsync(HyperTokenPeer peer)
    {
        peer.Actor.Tell(Kill.Instance);
        await peer.InspectAsync();
    }
}
