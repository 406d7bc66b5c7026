namespace HyperToken.Overlay.Supernode;

/// <summary>A named set of supernode settings.</summary>
internal sealed record SupernodePreset
{
    private SupernodePreset(string name, SupernodeSettings settings)
    {
        Name = name;
        Settings = settings;
    }

    /// <summary>
    /// <c>standard</c>: the defaults, for long-lived networks. No peer qualifies in the first hour, so elections choose the
    /// first supernodes.
    /// </summary>
    public static SupernodePreset Standard { get; } = new("standard", new SupernodeSettings());

    /// <summary><c>quick</c>: supernodes are chosen within seconds, for demonstrations and simulations.</summary>
    public static SupernodePreset Quick { get; } = new("quick", new SupernodeSettings
    {
        Minima = new SupernodeMinima { MinUptime = TimeSpan.FromSeconds(5), MinConnections = 1 },
        EvaluationInterval = TimeSpan.FromSeconds(2),
        GracePeriod = TimeSpan.FromSeconds(10),
        HeartbeatInterval = TimeSpan.FromSeconds(2),
    });

    /// <summary>All presets.</summary>
    public static IReadOnlyList<SupernodePreset> All { get; } = [Standard, Quick];

    /// <summary>The preset's name, in lower case.</summary>
    public string Name { get; }

    /// <summary>The preset's settings.</summary>
    public SupernodeSettings Settings { get; }

    /// <summary>Returns the preset with a name.</summary>
    /// <param name="name">The exact name.</param>
    /// <exception cref="UnknownPresetException">No preset has this name.</exception>
    public static SupernodePreset Named(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return All.FirstOrDefault(preset => preset.Name == name)
            ?? throw new UnknownPresetException(name, [.. All.Select(preset => preset.Name)]);
    }
}

/// <summary>
/// The minimum requirements for a supernode. Twice the minimum earns that measure's full weight in the <see cref="SupernodeScore"/>. A
/// minimum of zero is always met.
/// </summary>
public sealed record SupernodeMinima
{
    /// <summary>The time since the peer started: at least 0, 1 h by default.</summary>
    public TimeSpan MinUptime { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The bytes per second that the peer can send: at least 0, 500,000 by default.</summary>
    public double MinBandwidth { get; init; } = 500_000;

    /// <summary>The number of open links: at least 0, 10 by default.</summary>
    public int MinConnections { get; init; } = 10;
}

/// <summary>The requested preset does not exist. The message lists the valid names.</summary>
internal sealed class UnknownPresetException : Exception
{
    /// <summary>Creates the exception for an unknown name.</summary>
    /// <param name="name">The requested name.</param>
    /// <param name="allowed">The valid names.</param>
    public UnknownPresetException(string name, IReadOnlyList<string> allowed)
        : base($"'{name}' is not a preset; allowed: {string.Join(", ", allowed)}.")
    {
        Name = name;
        Allowed = allowed;
    }

    /// <summary>The requested name.</summary>
    public string Name { get; }

    /// <summary>The valid names.</summary>
    public IReadOnlyList<string> Allowed { get; }
}
