using HyperToken.Inspection;
using HyperToken.Listeners.Admin;

namespace HyperToken.Relay.Clients;

/// <summary>Serves the admin endpoint's queries about a relay.</summary>
internal sealed class RelayQuery : IQueryWithPrivateDetails
{
    private readonly ClientRelay _relay;

    /// <param name="relay">The relay.</param>
    public RelayQuery(ClientRelay relay) => _relay = relay;

    /// <inheritdoc />
    public string Name => "relay";

    /// <summary>The query's description in help texts.</summary>
    public string Does =>
        "its clients, the other relays, and the counters of messages and connections; with 'clients', the busiest clients";

    /// <inheritdoc />
    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument switch
    {
        "" => RelayView.Of(_relay),
        "clients" => await _relay.ListClientsAsync().ConfigureAwait(false),
        _ => throw new InspectionException($"'{Name}' accepts only the argument 'clients', but '{argument}' was given."),
    };
}
