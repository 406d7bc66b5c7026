namespace HyperToken.Node.Up.Events;

/// <summary>How long the roles of a new network took to settle.</summary>
/// <param name="Preset">The supernode preset.</param>
/// <param name="IsSettled">Whether they settled (see <see cref="RoleSettling"/>) before the time-out.</param>
/// <param name="Seconds">The time since the first peer was started.</param>
internal sealed record RoleStart(string Preset, bool IsSettled, double Seconds)
{
    public override string ToString() =>
        $"preset {Preset}, " + (IsSettled ? $"settled after {Seconds:0.0} s" : $"not settled yet after {Seconds:0.0} s");
}
