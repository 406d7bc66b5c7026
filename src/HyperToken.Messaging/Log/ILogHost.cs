using HyperToken.Messaging.Hosting;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>The actor or the simulated process that runs the log.</summary>
internal interface ILogHost : IComponentHost
{
    /// <summary>Opens a link to a member of the cluster, or calls <see cref="LogComponent.OnMemberHasNoPeer"/>.</summary>
    void ConnectToMember(string node);

    /// <summary>Looks up the peers closest to an id, and passes them to <see cref="LogComponent.OnDirectoryFound"/>.</summary>
    void FindDirectory(PeerId target);

    /// <summary>Called once for each call. The host passes the outcome on to <see cref="IDurableCall.End"/>.</summary>
    void OnPublishEnded(IDurableCall call, DurableOutcome outcome, string reason);

    void OnHoldingsChanged(IReadOnlyList<Holding> holdings);

    /// <summary>Reports to the operator where a subscription or a group begins on this node.</summary>
    void OnCursorResolved(SubscriptionKey key, SubscriptionOrigin origin);
}

internal enum SubscriptionOrigin
{
    Cursor,

    /// <summary>There is no cursor, according to a node that would know of one.</summary>
    New,

    /// <summary>There is no cursor, but no node remembers enough to distinguish a first start from a lost cursor.</summary>
    NewOrLost,

    /// <summary>The subscription had started afresh, and its earlier cursor has been found since.</summary>
    LateCursor,

    /// <summary>An operator has moved the cursor to a point in time.</summary>
    Rewound,
}
