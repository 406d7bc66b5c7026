using System.CommandLine;
using HyperToken.Node.Configuration;

namespace HyperToken.Node.CommandLine;

/// <summary>An option that names a file in which peers keep something over restarts.</summary>
internal sealed class StoreOption : Option<string?>
{
    private readonly string _setting;

    private StoreOption(string name, string setting, string description)
        : base(name)
    {
        (_setting, Description, HelpName) = (setting, description, "FILE");
        Validators.Add(result =>
        {
            if (result.GetValue(this) is "")
                result.AddError($"{name} is ''; allowed: the path of a file");
        });
    }

    /// <param name="more">What else there is to know about the file in this verb.</param>
    public static StoreOption Claims(string more) =>
        new("--claims", "hypertoken.claims.file", $"File that keeps the claims of others over a restart; created if it does not exist. {more}");

    public static StoreOption MessageLog() => new(
        "--message-log", "hypertoken.log.path",
        "File that keeps all broadcasts for a day, up to 1 GiB, for named subscriptions here and elsewhere; created if it does not exist. 'hypertoken log' prints it");

    /// <summary>Writes the option as a setting in HOCON; nothing, if there is no file.</summary>
    public string ToSetting(ParseResult parsed) => parsed.GetValue(this) is { } path ? $"{_setting} = {HoconVariables.Quote(path)}\n" : "";
}
