namespace HyperToken.Node.Up.Commands;

/// <summary>When a command runs, relative to the broadcasts of the lines before and after it. Commands never overlap.</summary>
internal enum CommandTiming
{
    /// <summary>After all earlier broadcasts have been reported.</summary>
    InOrder,

    /// <summary>Immediately; later lines wait until the command has finished.</summary>
    Immediate,

    /// <summary>Immediately, while later lines are being broadcast.</summary>
    Concurrent,
}
