using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>This node, or another one for as long as one session with it lasts.</summary>
internal sealed class TopicNode(PeerId id, Session? session)
{
    public PeerId Id => id;

    /// <summary>The reliable channel to the node, or null for this node.</summary>
    public Session? Session => session;

    /// <summary>The node's start time by its own clock, which identifies its incarnation. It is 0 until the node has responded.</summary>
    public ulong Incarnation { get; set; }

    public string Name { get; set; } = id.ShortId;

    /// <summary>Its address in a cluster, or empty.</summary>
    public string ClusterAddress { get; set; } = "";

    /// <summary>Whether the Akka cluster has ever listed the node. Only then does its absence from the list mean that it is gone.</summary>
    public bool WasClusterMember { get; set; }

    /// <summary>Its contact, or null until its first message in the session has brought a valid one.</summary>
    public Contact? Contact { get; set; }

    /// <summary>The number of the last <see cref="RegistryExchange.BeginSync"/> that it has answered.</summary>
    public ulong LastAnsweredSync { get; set; }

    /// <summary>Whether the <see cref="SessionTable"/> waits for the end of this session's batching delay.</summary>
    public bool IsBatching { get; set; }

    public bool IsGone { get; set; }

    /// <summary>Whether the cluster still listed an earlier process at this address when this one sent its hello.</summary>
    public bool HasListedPredecessor { get; set; }

    /// <summary>Whether its session may have ended only because the cluster has removed that earlier process.</summary>
    public bool MayReturn { get; set; }

    public bool IsOpen => Incarnation > 0 && !IsGone;

    public bool IsSilent => session?.IsSilent == true;

    /// <inheritdoc cref="Session.RemoteTimeOf"/>
    public long RemoteTimeOf(Instant time) => session?.RemoteTimeOf(time) ?? time.Micros;
}
