using System.Globalization;

namespace HyperToken.Benchmarks.Live;

/// <summary>The options of the verb <c>live</c>.</summary>
internal sealed record LiveOptions
{
    public const string Usage =
        "live [--peers N] [--links direct|pipe] [--seconds S] [--warm-up S] [--bytes N] [--window N] [--set HOCON] [--json]";

    /// <summary>Peers in the process.</summary>
    public int Peers { get; private init; } = 1000;

    /// <summary>The kind of link between the peers: direct or pipe.</summary>
    public string Links { get; private init; } = "direct";

    /// <summary>The duration of the measurement.</summary>
    public int Seconds { get; private init; } = 30;

    /// <summary>The duration of the warm-up, in seconds.</summary>
    public int WarmUp { get; private init; } = 5;

    /// <summary>Bytes of a payload.</summary>
    public int Bytes { get; private init; } = 256;

    /// <summary>Messages in flight at once.</summary>
    public int Window { get; private init; } = 16;

    /// <summary>Additional settings, which take precedence.</summary>
    public string Hocon { get; private init; } = "";

    /// <summary>Whether the result is one line of JSON.</summary>
    public bool Json { get; private init; }

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static LiveOptions? Read(ReadOnlySpan<string> args)
    {
        var options = new LiveOptions();
        while (args is [var name, .. var rest])
        {
            args = rest;
            if (name == "--json")
            {
                options = options with { Json = true };
                continue;
            }

            if (args is not [var value, .. var more] || options.With(name, value) is not { } read)
                return null;

            options = read;
            args = more;
        }

        return options;
    }

    private LiveOptions? With(string name, string value)
    {
        if (name == "--links")
            return value is "direct" or "pipe" ? this with { Links = value } : null;
        if (name == "--set")
            return this with { Hocon = value };
        if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > 100_000)
            return null;

        return name switch
        {
            "--peers" when number >= 2 => this with { Peers = number },
            "--seconds" when number >= 1 => this with { Seconds = number },
            "--warm-up" => this with { WarmUp = number },
            "--bytes" => this with { Bytes = number },
            "--window" when number >= 1 => this with { Window = number },
            _ => null,
        };
    }
}
