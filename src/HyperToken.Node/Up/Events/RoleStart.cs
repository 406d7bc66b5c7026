namespace HyperToken.Node.Up.Events;

/// <summary>How long the peers of a new network took to settle into supernodes and leaves.</summary>
/// <param name="Preset">The value of <c>hypertoken.supernode.preset</c>, which sets how soon a peer may become a supernode.</param>
/// <param name="IsSettled">Whether they settled (see <see cref="RoleSettling"/>) before the time-out.</param>
/// <param name="Seconds">The time since the first peer was started.</param>
internal sealed record RoleStart(string Preset, bool IsSettled, double Seconds)
{
    public override string ToString() =>
        $"preset {Preset}, " + (IsSettled ? $"settled after {Seconds:0.0} s" : $"not settled yet after {Seconds:0.0} s");
}
