namespace HyperToken.Node.Streams;

/// <summary>Tells output that a person reads from output that a script may read, whose format must not change.</summary>
internal static class Terminal
{
    public static bool Shows(TextWriter output) => ReferenceEquals(output, Console.Out) && !Console.IsOutputRedirected;
}
