using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Hosting;

/// <summary>A part of a node that runs beside its peer: the log or the topics. All times are by the peer's clock.</summary>
internal interface INodeComponent
{
    /// <summary>The time at which <see cref="Advance"/> has to be called next. After an input, that is usually at once.</summary>
    Instant NextDeadline { get; }

    /// <summary>Precedes each call from outside. Such inputs leave most work to the next turn, so that they share it.</summary>
    void BeginInput(Instant now);

    /// <summary>Takes a turn: does the deferred work, and everything that is due.</summary>
    void Advance(Instant now);

    /// <summary>Posts the calls to the other parts. It follows each batch of inputs, and each turn.</summary>
    void Flush();

    /// <summary>A link has opened or closed, or has replaced another one to the same peer.</summary>
    void OnLinkChanged(MemberTable members, PeerId id);

    void OnClusterChanged(MemberTable members);
}

/// <summary>The actor or the simulated process that runs a component. Its methods must not call back into the component.</summary>
internal interface IComponentHost
{
    /// <summary>Warns the operator. A host may leave out warnings that repeat a subject.</summary>
    void Warn(string subject, string message);
}
