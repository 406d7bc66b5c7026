using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Simulation.Requests;

namespace HyperToken.Simulation.Peers;

/// <summary>An action of a peer's user, or an event such as a crash.</summary>
internal closed record PeerCommand
{
    /// <summary>Starts the peer and joins through other peers.</summary>
    internal sealed record Join(IReadOnlyList<Contact> Seeds) : PeerCommand;

    /// <summary>Continues with another routing table and empty caches. Links stay open.</summary>
    /// <param name="Table">The new routing table.</param>
    /// <param name="Since">The backdated start time of the peer, at most a few seconds ago.</param>
    internal sealed record ReplaceRoutingTable(NeighbourSnapshot Table, Instant Since) : PeerCommand;

    /// <summary>Runs a maintenance round.</summary>
    internal sealed record Maintain : PeerCommand
    {
        public static readonly Maintain Instance = new();
    }

    /// <summary>Looks up the peers closest to an id.</summary>
    internal sealed record FindNode(PeerId Target) : PeerCommand;

    /// <summary>Searches for a leaf.</summary>
    internal sealed record Locate(PeerId Leaf) : PeerCommand;

    /// <summary>Sends a direct message.</summary>
    internal sealed record Send(PeerId Target) : PeerCommand;

    /// <summary>Asks another peer.</summary>
    internal sealed record Ask(SimulatedRequest Request) : PeerCommand;

    /// <summary>Responds to a request, as its handler has ended.</summary>
    internal sealed record Respond(MessageId Id, SimulatedRequest Request) : PeerCommand;

    /// <summary>Counts the peers with an acknowledged broadcast.</summary>
    internal sealed record Count : PeerCommand
    {
        public static readonly Count Instance = new();
    }

    /// <summary>Makes the claim with this number, or one that contradicts it.</summary>
    internal sealed record MakeClaim(int Number, bool IsContradiction) : PeerCommand;

    /// <summary>Looks for the claim with this number.</summary>
    internal sealed record FindClaim(int Number) : PeerCommand;

    /// <summary>Lets the simulated application act, whether or not its peer is up.</summary>
    internal sealed record Call(Action<SimulatedPeer, Instant> Input) : PeerCommand;

    /// <summary>Publishes the broadcast with this number.</summary>
    internal sealed record Publish(int Number) : PeerCommand;

    /// <summary>Publishes one junk message, unless flow control refuses it.</summary>
    internal sealed record PublishJunk : PeerCommand
    {
        public static readonly PublishJunk Instance = new();
    }

    /// <summary>Stops the peer without notice.</summary>
    internal sealed record Crash : PeerCommand
    {
        public static readonly Crash Instance = new();
    }

    /// <summary>Suspends the peer's machine.</summary>
    internal sealed record Sleep : PeerCommand;

    /// <summary>Resumes the peer's machine.</summary>
    internal sealed record Wake : PeerCommand;

    /// <summary>Ends the links to a peer that has crashed for good, or is asleep.</summary>
    internal sealed record EndLinks(IReadOnlyList<Contact> Links) : PeerCommand;

    /// <summary>Apply the peer's bans that hold now.</summary>
    internal sealed record ChangeBans : PeerCommand;
}
