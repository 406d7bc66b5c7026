namespace HyperToken.Inspection;

/// <summary>The admin endpoint's query about the whole network.</summary>
/// <param name="status">Asks the other peers.</param>
public sealed class NetworkQuery(NetworkStatus status) : IInspectionQuery
{
    /// <inheritdoc />
    public string Name => "network";

    /// <summary>The query's description in help texts.</summary>
    public string Does => "all peers of the network, as they answer this one";

    /// <inheritdoc />
    public bool AsksOthers => true;

    internal NetworkStatus Status => status;

    /// <inheritdoc />
    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? await status.AskAsync(stop).ConfigureAwait(false)
        : throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");
}
