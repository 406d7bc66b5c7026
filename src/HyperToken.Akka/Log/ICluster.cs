using Akka.Actor;

namespace HyperToken.Log;

/// <summary>The cluster around a peer, whose members keep each other's cursors. Any thread may call it.</summary>
internal interface ICluster
{
    /// <summary>This node's address, without the UID that changes at each start.</summary>
    string Self { get; }

    /// <summary>Sends a peer's actor <see cref="Overlay.Wiring.MembersChanged"/> from now on, until that stops.</summary>
    /// <param name="peer">The actor.</param>
    /// <param name="linked">Lists the addresses of its neighbours.</param>
    /// <param name="grace">How long a member that has exited still counts, while it is one of them.</param>
    void ReportMembersTo(IActorRef peer, Func<IEnumerable<string>> linked, TimeSpan grace);

    /// <summary>Returns the node in a peer's address, or null.</summary>
    string? NodeIn(string peerAddress);
}
