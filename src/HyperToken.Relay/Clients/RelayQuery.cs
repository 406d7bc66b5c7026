using HyperToken.Inspection;

namespace HyperToken.Relay.Clients;

/// <summary>Lets an admin endpoint answer questions about a relay.</summary>
public sealed class RelayQuery : IInspectionQuery
{
    private readonly ClientRelay _relay;

    /// <param name="relay">The relay.</param>
    public RelayQuery(ClientRelay relay) => _relay = relay;

    /// <inheritdoc />
    public string Name => "relay";

    /// <inheritdoc />
    public string Does => "its clients, the other relays, and what was counted of messages and connections; with 'clients', the busiest of these";

    /// <inheritdoc />
    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument switch
    {
        "" => RelayView.Of(_relay),
        "clients" => await _relay.ListClientsAsync().ConfigureAwait(false),
        _ => throw new InspectionException($"'{Name}' takes nothing more but 'clients', and '{argument}' was given."),
    };
}
