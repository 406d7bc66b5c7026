using System.CommandLine;
using HyperToken.Node.Configuration;

namespace HyperToken.Node.CommandLine;

/// <summary>An option that names a file in which peers persist data across restarts.</summary>
internal sealed class StoreOption : Option<string?>
{
    private readonly string _setting;

    private StoreOption(string name, string setting, string description)
        : base(name)
    {
        _setting = setting;
        Description = description;
        HelpName = "FILE";
        Validators.Add(result =>
        {
            if (result.GetValue(this) is "")
                result.AddError($"{name} is ''; allowed: the path of a file");
        });
    }

    /// <param name="extraHelp">Verb-specific text to append to the description.</param>
    public static StoreOption Claims(string extraHelp) =>
        new(
            "--claims",
            "hypertoken.claims.file",
            $"File in which stored claims persist across restarts; created if it does not exist. {extraHelp}");

    public static StoreOption Bans() => new(
        "--bans", "hypertoken.bans-file",
        "File in which bans persist across restarts, or 'off'; created at the first ban [default: the file of --key, or else of "
        + "--message-log, with .bans added]");

    public static StoreOption MessageLog() => new(
        "--message-log", "hypertoken.log.path",
        "Log file that retains all broadcasts for the named subscriptions of this and other peers; created if it does not exist. "
        + "The default retention is one day, up to 1 GiB. Print it with 'hypertoken log'");

    /// <summary>Converts the option to a HOCON setting; empty if the option is not given.</summary>
    public string ToHocon(ParseResult parsed) => parsed.GetValue(this) is { } path ? $"{_setting} = {HoconVariables.Quote(path)}\n" : "";
}
