using System.ComponentModel;

namespace HyperToken.Simulation.Results;

/// <summary>The cost and the reach of the broadcasts in channels.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChannelFigures
{
    /// <summary>The number of expected deliveries. A member is owed the others' broadcasts once its join has completed.</summary>
    public required long Expected { get; init; }

    /// <summary>The expected deliveries that are missing, although another member has the broadcast and could pass it on.</summary>
    public required long UnexplainedMisses { get; init; }

    /// <summary>The number of broadcasts that a member's application got a second time.</summary>
    public required long DeliveredTwice { get; init; }

    /// <summary>The copies of a payload that members received, for each delivery.</summary>
    public required double? CopiesAtMember { get; init; }

    /// <summary>The copies that any peers received, for each delivery.</summary>
    public required double? AllCopies { get; init; }

    /// <summary>The number of copies at leaves that were not members.</summary>
    public required double CopiesAtOtherLeaves { get; init; }

    /// <summary>The share of all copies at servers that neither were members nor carried the channel.</summary>
    public required double? OtherServersRate { get; init; }

    /// <summary>The time from publishing to delivery.</summary>
    public required Latencies? LatencyMs { get; init; }

    /// <summary>The time from the call to join until the first message, for members that joined during the broadcasts.</summary>
    public required Latencies? FirstMessageMs { get; init; }

    /// <summary>
    /// The bytes a second that all silent channels cost the whole network, for each member. Null without
    /// <see cref="Options.SimulationOptions.Silence"/>, and for the large channel, which counts among the others here.
    /// </summary>
    public required double? UpkeepBytes { get; init; }
}
