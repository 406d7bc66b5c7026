namespace HyperToken.Node.Up.Commands;

/// <summary>
/// When an <see cref="ISlashCommand"/> runs, relative to the broadcasts of the input lines around it. Commands never overlap.
/// </summary>
internal enum CommandTiming
{
    /// <summary>After all earlier broadcasts have reached all peers or timed out.</summary>
    InOrder,

    /// <summary>Without waiting for earlier broadcasts; later lines wait until the command has finished.</summary>
    Immediate,

    /// <summary>Without waiting for earlier broadcasts, and while later lines are being broadcast.</summary>
    Concurrent,
}
