namespace HyperToken.Benchmarks.Publishing;

/// <summary>A system that is measured.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Title">The heading of its column.</param>
/// <param name="Baselines">The systems that this one's figures are divided by.</param>
internal sealed record Contender(string Name, string Title, params Contender[] Baselines)
{
    public static readonly Contender PubSub = new("pubsub", "DistributedPubSub");
    public static readonly Contender Nats = new("nats", "NATS");
    public static readonly Contender Topics = new("topics", "topics", PubSub);
    public static readonly Contender Direct = new("direct", "direct links", Nats);
    public static readonly Contender Selective = new("selective", "selective topics", PubSub);
    public static readonly Contender Mediator = new("mediator", "mediator", PubSub);
    public static readonly Contender Broadcast = new("broadcast", "broadcasts", PubSub);
    public static readonly Contender Validated = new("validated", "with a validator", Broadcast);

    public static readonly IReadOnlyList<Contender> Usual = [Topics, PubSub, Direct, Nats];

    public static readonly IReadOnlyList<Contender> All = [.. Usual, Selective, Mediator, Broadcast, Validated];

    private const int AkkaRemoteFrameBytes = 128_000;

    public bool IsNats => this == Nats;

    public bool UsesBroadcasts => this == Broadcast || this == Validated;

    public static Contender? Named(string name) => All.FirstOrDefault(contender => contender.Name == name);

    /// <summary>
    /// Whether the system supports a case. DistributedPubSub drops messages that exceed a frame, and a broadcast has no serializer.
    /// </summary>
    public bool Supports(Case load) => load.IsRecord ? !UsesBroadcasts : this != PubSub || load.Bytes < AkkaRemoteFrameBytes;
}

/// <summary>A system and one of its baselines.</summary>
internal sealed record Pairing(Contender System, Contender Baseline)
{
    /// <summary>The heading of the column with their ratio.</summary>
    public string Title => $"{System.Title} ÷ {Baseline.Title}";

    public static IEnumerable<Pairing> Among(IReadOnlyList<Contender> systems) =>
        systems.SelectMany(system => system.Baselines.Intersect(systems), (system, baseline) => new Pairing(system, baseline));
}
