using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Configuration;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Configuration;

/// <summary>
/// Warns about durations without a unit. Unlike the peer's own warning, this one names the file or variable and appears at every log level.
/// </summary>
internal static class TimeUnits
{
    private static readonly Lazy<UnitlessDurations> Times = new(() =>
        new(AkkaNumbers.Defaults.Value.WithFallback(ClientSettings.DefaultConfig)));

    /// <summary>Warns about each duration without a unit and adds the unit, so that the peer does not warn again.</summary>
    /// <param name="given">The settings from one source.</param>
    /// <param name="nameOf">Returns the name under which the user knows a setting.</param>
    /// <param name="error">Receives the warnings.</param>
    public static void AddMissing(Config given, Func<string, string> nameOf, TextWriter error)
    {
        if (given.IsEmpty)
            return;

        foreach (var time in Times.Value.FindIn(given))
        {
            error.WriteLine($"hypertoken: {time.Warning(nameOf(time.Path))}");
            given.GetValue(time.Path).NewValue(new HoconLiteral { Value = time.WithUnit });
        }
    }
}
