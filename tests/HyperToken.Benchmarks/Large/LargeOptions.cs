using System.Globalization;

namespace HyperToken.Benchmarks.Large;

/// <summary>The options of the verb <c>large</c>.</summary>
internal sealed record LargeOptions
{
    public const string Usage = "large [--peers 50] [--messages 100] [--bytes 1000000] [--at-once 1] [--keep MIB]";

    /// <summary>Peers of the network. Each accepts 64 connections from this machine.</summary>
    public int Peers { get; private init; } = 50;

    /// <summary>The total number of messages.</summary>
    public int Messages { get; private init; } = 100;

    /// <summary>Bytes of a message.</summary>
    public int Bytes { get; private init; } = 1_000_000;

    /// <summary>Messages in flight at the same time.</summary>
    public int AtOnce { get; private init; } = 1;

    /// <summary>MiB that each peer may keep for repair. With the default of 64 the memory would grow for most of the run.</summary>
    public int Keep { get; private init; } = 8;

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static LargeOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new LargeOptions();
        if (args is not [var name, var value, .. var rest]
            || !int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || Read(rest) is not { } options)
        {
            return null;
        }

        return (name, number) switch
        {
            ("--peers", >= 2 and <= 60) => options with { Peers = number },
            ("--messages", >= 3 and <= 100_000) => options with { Messages = number },
            ("--bytes", >= 4 and <= 16 << 20) => options with { Bytes = number },
            ("--at-once", >= 1 and <= 100) => options with { AtOnce = number },
            ("--keep", >= 1 and <= 2047) => options with { Keep = number },
            _ => null,
        };
    }
}
