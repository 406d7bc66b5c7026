namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// The settings of the tree plan.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record TreeSettings
{
    /// <summary>
    /// The number of subtrees that a peer aims to divide its part of the id space into, each with one delegate: 1 to 255. The supernode
    /// plan uses <c>SupernodeSettings.MeshFanOut</c> instead.
    /// </summary>
    public int FanOut { get; init; } = 24;

    /// <summary>
    /// The maximum number of random contacts that also get each small message while no line is congested: 0 to 255. Above 0, leaves and
    /// their standby supernodes send each other such messages too. That costs bandwidth and lowers the latency. Unless it is set, it is 4
    /// while the network loses frames. Otherwise supernodes send each other one copy for every 36 leaves that they have.
    /// </summary>
    public int ExtraCopies
    {
        get => ConfiguredExtraCopies ?? 0;
        init => ConfiguredExtraCopies = value;
    }

    /// <summary>The user's number, or null for the default.</summary>
    internal int? ConfiguredExtraCopies { get; init; }

    /// <summary>The number of random contacts in a subtree that are compared to find the nearest and least loaded: 1 to 255.</summary>
    public int DelegateSample { get; init; } = 20;

    /// <summary>
    /// The number of other contacts that are offered the message (sent its id) at once when a delegate is silent: 1 to 255.
    /// </summary>
    public int Offers { get; init; } = 3;

    /// <summary>
    /// The number of responsive contacts that each half needs for a subtree to be halved: 1 to 255. It applies only to subtrees in which
    /// this peer may not know all peers. Within a region, half as many suffice.
    /// </summary>
    public int MinPerHalf { get; init; } = 4;

    /// <summary>The minimum time to wait for an acknowledgement.</summary>
    public TimeSpan MinTimeout { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum time to wait for an acknowledgement, unless earlier ones took longer.</summary>
    public TimeSpan MaxTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time to wait for an acknowledgement while a contact's round trip is unknown.</summary>
    public TimeSpan UnknownTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The number of round trips it takes to open a link, 0 to 10. Contacts without a link get more time to answer, and are
    /// chosen less often.
    /// </summary>
    public double DialRoundTrips { get; init; } = 1.5;

    /// <summary>
    /// Envelopes of at least this many bytes are offered before they are sent, so that no large payload goes to a dead peer.
    /// </summary>
    public int OfferFirstBytes { get; init; } = 64 << 10;

    /// <summary>
    /// A subtree of this many peers or more is always checked after its delegate has acknowledged it, and a smaller one with a probability
    /// in proportion. The check asks another peer of the subtree whether the message has arrived. 0 turns checks off. Chunks of large
    /// messages are never checked.
    /// </summary>
    public double PeersPerCheck { get; init; } = 128;

    /// <summary>The minimum time from the acknowledgement to the check. A slower delegate gets more time to finish.</summary>
    internal TimeSpan CheckAfter { get; init; } = TimeSpan.FromMilliseconds(200);
}
