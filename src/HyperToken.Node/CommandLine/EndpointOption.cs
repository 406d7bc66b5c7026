using System.CommandLine;
using HyperToken.Common.UserInput;

namespace HyperToken.Node.CommandLine;

/// <summary>Options that take an IP address and a port to listen at.</summary>
internal static class EndpointOption
{
    /// <summary>
    /// The environment variable that holds the default of <c>--listen</c>. The container image sets it, because loopback is unreachable
    /// from outside the container. <c>hypertoken health</c> reads it to find the port.
    /// </summary>
    public const string ListenVariable = "HYPERTOKEN_LISTEN";

    /// <summary>The option <c>--listen</c>.</summary>
    public static Option<string> Create(string name, string description, string defaultValue)
    {
        var option = new Option<string>(name)
        {
            Description = description,
            HelpName = "ADDRESS:PORT",
            DefaultValueFactory = _ => Environment.GetEnvironmentVariable(ListenVariable) is { Length: > 0 } given ? given : defaultValue,
        };
        option.Validators.Add(result =>
        {
            var text = result.GetValue(option);
            if (Endpoints.TryParse(text) is null)
                result.AddError(
                    $"{(result.Implicit ? ListenVariable : name)} is '{text}'; allowed: "
                    + "an IP address and a port from 0 to 65535, as in 127.0.0.1:4100 or [::1]:4100; port 0 picks a free one");
        });
        return option;
    }
}
