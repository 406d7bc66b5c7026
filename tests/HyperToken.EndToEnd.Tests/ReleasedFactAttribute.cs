namespace HyperToken.EndToEnd.Tests;

/// <summary>A test that is skipped unless the environment names the folder of the <see cref="ReleasedPrograms"/>.</summary>
public sealed class ReleasedFactAttribute : FactAttribute
{
    /// <param name="proxy">A program that the test needs too, or null.</param>
    public ReleasedFactAttribute(string? proxy = null)
    {
        if (proxy is not null)
            Skip = new LoadBalancerFactAttribute(proxy).Skip;
        if (ReleasedPrograms.SkipReason is { } reason)
            Skip = reason;
    }

    public bool NeedsMachines
    {
        get;
        init
        {
            field = value;
            Skip ??= value ? new MachinesFactAttribute().Skip : null;
        }
    }
}

/// <inheritdoc cref="ReleasedFactAttribute"/>
public sealed class ReleasedTheoryAttribute : TheoryAttribute
{
    public ReleasedTheoryAttribute() => Skip = new ReleasedFactAttribute().Skip;
}
