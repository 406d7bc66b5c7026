using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Configuration;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Configuration;

/// <summary>Warns of times without a unit while their file or variable is known, and at every log level.</summary>
internal static class TimeUnits
{
    private static readonly Lazy<BareTimes> Times = new(() => new(AkkaNumbers.Defaults.Value.WithFallback(ClientSettings.DefaultConfig)));

    /// <summary>Adds the unit to each time that it warns of, so that the peer does not warn again.</summary>
    /// <param name="given">The settings from one source.</param>
    /// <param name="nameOf">Returns the name under which the user knows a setting.</param>
    /// <param name="error">Gets the warnings.</param>
    public static void Complete(Config given, Func<string, string> nameOf, TextWriter error)
    {
        if (given.IsEmpty)
            return;

        foreach (var time in Times.Value.In(given))
        {
            error.WriteLine($"hypertoken: {time.Warning(nameOf(time.Path))}");
            given.GetValue(time.Path).NewValue(new HoconLiteral { Value = time.WithUnit });
        }
    }
}
