namespace HyperToken.Configuration;

/// <summary>
/// Thrown when a setting is unknown or has an invalid value. The message gives the path, the value and the allowed values.
/// </summary>
public sealed class HyperTokenConfigurationException : Exception
{
    /// <summary>Creates the exception for one setting.</summary>
    /// <param name="path">The setting's full HOCON path, or the name of the option that set it.</param>
    /// <param name="found">The value as written.</param>
    /// <param name="allowed">A description of the allowed values.</param>
    public HyperTokenConfigurationException(string path, string found, string allowed)
        : base($"{path} is {found}; allowed: {allowed}.")
    {
        Path = path;
        Found = found;
        Allowed = allowed;
    }

    /// <summary>The setting's full HOCON path, or the name of the option that set it.</summary>
    public string Path { get; }

    /// <summary>The value as written.</summary>
    public string Found { get; }

    /// <summary>A description of the allowed values.</summary>
    public string Allowed { get; }
}
