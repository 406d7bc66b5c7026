using System.CommandLine;

namespace HyperToken.Node.CommandLine;

/// <summary>Options that mean the same in every verb that runs peers.</summary>
internal static class CommonOptions
{
    public static Option<string?> Config() => new("--config")
    {
        Description = "HOCON configuration file with the sections hypertoken and akka. Command-line options take precedence",
        HelpName = "FILE",
    };

    public static Option<string?> Secret() => new("--secret-file")
    {
        Description = "File with the network secret, which all peers share and need in order to join. "
            + "To rotate the secret, list several, one per line: the first is used, and all are accepted",
        HelpName = "FILE",
    };

    public static Option<bool> Json() =>
        new("--json") { Description = "Write one JSON object per line to standard output, and nothing else" };
}
