namespace HyperToken.Overlay.LifeCycle;

/// <summary>Something that is wrong with a node. The probes, <c>status</c> and the simulator all read the same list of these.</summary>
/// <param name="Source">The part of the node that reports it.</param>
/// <param name="Text">Sentences for an operator, with the remedy if there is one.</param>
/// <param name="BlocksReadiness">Whether readiness probes fail meanwhile.</param>
internal sealed record Condition(ConditionSource Source, string Text, bool BlocksReadiness)
{
    /// <summary>Whether <c>status</c> lists it among a node's troubles. It has places of their own for the others.</summary>
    public bool IsTrouble => Source is not (ConditionSource.Bootstrap or ConditionSource.Share or ConditionSource.Subscriber);

    /// <summary>Returns the answer of a probe that fails.</summary>
    /// <param name="node">The probe's word for the node, such as "relay".</param>
    public string Describe(string node) => Source switch
    {
        ConditionSource.Bootstrap => $"The {node} is alone. {Text}",
        ConditionSource.Share => $"The {node} does not hold its share yet. {Text}",
        _ => Text,
    };
}

/// <summary>The parts that report conditions. If several block readiness, a probe names the first.</summary>
internal enum ConditionSource
{
    /// <summary>The other members of the cluster have expelled the node.</summary>
    Expulsion,

    /// <summary>The node has not joined its cluster.</summary>
    Membership,

    Disk,

    /// <summary>The node has not reached its network, or has lost it.</summary>
    Bootstrap,

    /// <summary>The node lacks some of the state that it should keep for others, or may lack it.</summary>
    Share,

    /// <summary>The node's subscriber knows why it does not go on.</summary>
    Subscriber,

    /// <summary>Topics are left on Akka.NET's mediator.</summary>
    Migration,
}

/// <summary>The answer to a readiness probe.</summary>
/// <param name="Obstacle">The condition that fails the probe, or null if it passes.</param>
/// <param name="Warning">Sentences that say why a node that passes may lack some of its share, or null.</param>
internal sealed record Readiness(Condition? Obstacle, string? Warning);
