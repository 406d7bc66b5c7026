using System.CommandLine;

namespace HyperToken.Node.CommandLine;

/// <summary>Options that mean the same in every verb that runs peers.</summary>
internal static class CommonOptions
{
    public static Option<string?> Config() => new("--config")
    {
        Description = "HOCON file with the sections hypertoken and akka; the command line takes precedence over it",
        HelpName = "FILE",
    };

    /// <param name="more">What else there is to know about the secret in this verb.</param>
    public static Option<string?> Secret(string more = "") => new("--secret-file")
    {
        Description = $"File with the network's secret, the same for all its peers; others cannot join{more}. While the secret changes, the file has several lines: the first is used, and all are accepted",
        HelpName = "FILE",
    };

    public static Option<bool> Json() => new("--json") { Description = "Write one JSON object per line to standard output, and nothing else" };
}
