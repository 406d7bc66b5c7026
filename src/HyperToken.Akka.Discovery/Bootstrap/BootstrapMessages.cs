using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Serialization;

namespace HyperToken.Discovery.Bootstrap;

/// <summary>
/// A message between nodes that form a cluster. Responses routinely arrive after a time-out, so they are not logged as dead letters.
/// </summary>
internal interface IBootstrapMessage : IDeadLetterSuppression;

/// <summary>Requests the nodes that the receiver knows.</summary>
/// <param name="From">The requesting node, which the receiver adds to its candidates.</param>
internal sealed record KnownNodesRequest(Address From) : IBootstrapMessage;

/// <summary>The nodes that a node knows.</summary>
/// <param name="Members">The members through which a cluster can be joined; empty if the node knows of no cluster.</param>
/// <param name="Candidates">If the node knows of no cluster: the nodes that it recently exchanged requests with, including itself.</param>
internal sealed record KnownNodes(IReadOnlyList<Address> Members, IReadOnlyList<Address> Candidates) : IBootstrapMessage
{
    /// <summary>
    /// The maximum length of each list. Partial lists are enough, because the requester combines the lists of many nodes.
    /// </summary>
    public const int MaxAddresses = ServiceKeys.SlotsPerPage;
}

/// <summary>Requests the receiver's vote for a founder: the node that will form the cluster.</summary>
internal sealed record VoteRequest(Address Founder) : IBootstrapMessage;

/// <summary>The response to a vote request. A node that grants its vote denies it to other founders until the vote expires.</summary>
internal sealed record Vote(bool IsGranted) : IBootstrapMessage;

/// <summary>Serializes bootstrap messages as text, with one address per line.</summary>
internal sealed class BootstrapSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The serializer's id. Never change it, because it is on the wire.</summary>
    public override int Identifier => 7412;

    public override string Manifest(object o) => o switch
    {
        KnownNodesRequest => "A",
        KnownNodes => "K",
        VoteRequest => "F",
        Vote => "V",
        _ => throw new SerializationException($"{o.GetType()} is not a bootstrap message."),
    };

    public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes(obj switch
    {
        KnownNodesRequest ask => ask.From.ToString(),
        KnownNodes known => $"{Write(known.Members)}\n\n{Write(known.Candidates)}",
        VoteRequest vote => vote.Founder.ToString(),
        Vote vote => vote.IsGranted ? "yes" : "no",
        _ => "",
    });

    public override object FromBinary(byte[] bytes, string manifest)
    {
        var text = Encoding.UTF8.GetString(bytes);
        return manifest switch
        {
            "A" when Read(text) is [var requester] => new KnownNodesRequest(requester),
            "K" when text.Split("\n\n") is [var members, var candidates] => new KnownNodes(Read(members), Read(candidates)),
            "F" when Read(text) is [var founder] => new VoteRequest(founder),
            "V" => new Vote(text == "yes"),
            _ => throw new SerializationException($"'{manifest}' is not a valid bootstrap message."),
        };
    }

    private static string Write(IEnumerable<Address> addresses) => string.Join('\n', addresses.Take(KnownNodes.MaxAddresses));

    private static Address[] Read(string lines) =>
        [.. lines.Split('\n', KnownNodes.MaxAddresses + 1, StringSplitOptions.RemoveEmptyEntries).Take(KnownNodes.MaxAddresses)
            .Select(line =>
                Address.TryParse(line, out var address) ? address : throw new SerializationException($"'{line}' is not a node address."))];
}
