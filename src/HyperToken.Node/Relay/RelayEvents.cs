using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Relay;

/// <summary>The relay runs: clients and other relays can connect.</summary>
internal sealed record RelayReadyEvent(string Engine, string Id, string Clients, string Address) : ProgramEvent("ready")
{
    /// <summary>The admin endpoint's address, if there is one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Admin { get; init; }

    /// <summary>Whether the relay links to peers outside its cluster.</summary>
    [JsonIgnore]
    public bool AdmitsPeers { get; init; }

    private string Invitation => AdmitsPeers ? $"other relays join with --join {Address}" : "with --secret-file, other relays could join";

    public override IEnumerable<string> ToLines() =>
    [
        $"clients connect to {Clients}",
        $"  {Invitation}; peer {Id[..8]}, engine {Engine}",
        .. AdminLine.Of(Admin),
    ];
}

/// <summary>How many clients and relays there are now.</summary>
internal sealed record RelayNetworkEvent(int Clients, int Relays, int RemoteClients) : ProgramEvent("network")
{
    public override IEnumerable<string> ToLines() =>
    [
        Relays == 0
            ? NumberFormatter.Count(Clients, "client")
            : $"{NumberFormatter.Count(Clients, "client")} here, {RemoteClients} at {NumberFormatter.Count(Relays, "other relay")}",
    ];
}
