using System.Text.Json;
using Akka.Actor.Setup;

namespace HyperToken.Topics;

/// <summary>
/// Gives the topics of an actor system the application's options for System.Text.Json. Without it, they use
/// <see cref="JsonSerializerOptions.Web"/>. All nodes need the same names and converters.
/// </summary>
/// <example><c>akka.AddSetup(new TopicJsonSetup(ShopJsonContext.Default.Options));</c></example>
public sealed class TopicJsonSetup : Setup
{
    /// <summary>Copies the options, so later changes have no effect.</summary>
    /// <param name="options">Options with converters, a naming policy or a source-generated context.</param>
    public TopicJsonSetup(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Options = new JsonSerializerOptions(options);
    }

    internal JsonSerializerOptions Options { get; }
}
