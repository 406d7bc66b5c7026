namespace HyperToken.Tests.Shared;

/// <summary>Settings that prevent spurious time-outs on a busy machine.</summary>
internal static class LongTimeouts
{
    /// <summary>For tests in which every address either responds or refuses the connection.</summary>
    public const string Handshake = "hypertoken.link.handshake-timeout = 30 s";

    /// <summary>For tests in which no peer crashes during a query.</summary>
    public const string Queries = "hypertoken.kademlia { query-timeout = 30 s, query-give-up = 2 m, ping-timeout = 30 s }";

    /// <summary>Combines <see cref="Handshake"/> and <see cref="Queries"/> for tests over sockets.</summary>
    public const string Sockets = $"{Handshake}\n{Queries}";

    /// <summary>For networks in one process, in which no frame gets lost.</summary>
    public const string Lossless = $$"""
        {{Queries}}
        hypertoken.broadcast.tree { min-timeout = 30 s, max-timeout = 30 s, unknown-timeout = 30 s }
        hypertoken.broadcast.repair.digest-age = 30 s
        """;
}
