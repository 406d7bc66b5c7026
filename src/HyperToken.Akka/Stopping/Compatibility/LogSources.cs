namespace HyperToken.Stopping;

/// <summary>The log source of <see cref="PeerStop"/>. Applications' log filters know it by this name.</summary>
internal static class PeerShutdown;

/// <summary>The log source of <see cref="StopPhase"/>. Applications' log filters know it by this name.</summary>
internal static class LeavePhase;
