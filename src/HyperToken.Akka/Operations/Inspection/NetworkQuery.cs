namespace HyperToken.Inspection;

/// <summary>The admin endpoint's query about the whole network.</summary>
public sealed class NetworkQuery : IInspectionQuery
{
    private readonly Lazy<Task<NetworkStatus>> _status;

    /// <summary>Creates the query.</summary>
    /// <param name="status">Asks the other peers.</param>
    public NetworkQuery(NetworkStatus status) => _status = new(Task.FromResult(status));

    /// <summary>Starts the peer's status only when somebody asks, because the peer then describes itself to other peers too.</summary>
    internal NetworkQuery(HyperTokenPeer peer) => _status = new(() => NetworkStatus.StartAsync(peer));

    /// <inheritdoc />
    public string Name => "network";

    /// <summary>The query's description in help texts.</summary>
    public string Does => "all peers of the network, as they answer this one";

    /// <inheritdoc />
    public bool AsksOthers => true;

    /// <inheritdoc />
    public async Task<object> AnswerAsync(string argument, CancellationToken stop)
    {
        if (argument.Length > 0)
            throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

        var status = await GetStatusAsync().ConfigureAwait(false);
        return await status.AskAsync(stop).ConfigureAwait(false);
    }

    internal Task<NetworkStatus> GetStatusAsync() => _status.Value;
}
