using HyperToken.Operations;
using HyperToken.Overlay.Identity;

namespace HyperToken.Inspection;

/// <summary>Lists the queries that every peer can answer.</summary>
public static class PeerQueries
{
    /// <summary>Returns the queries about one peer.</summary>
    public static IReadOnlyList<IInspectionQuery> Of(HyperTokenPeer peer)
    {
        var inspector = new PeerInspector(peer);
        return
        [
            new Query("peer", "the peer's id, address, strategy and role", async () => await inspector.PeerAsync().ConfigureAwait(false)),
            new Query(
                "table",
                "its routing table, and what it knows of each contact",
                async () => await inspector.TableAsync().ConfigureAwait(false)),
            new Query(
                "links", "its links, with their traffic, drops and queues", async () => await inspector.LinksAsync().ConfigureAwait(false)),
            new Query("roles", "its role, and its supernodes or leaves", async () => await inspector.RolesAsync().ConfigureAwait(false)),
            new Query(
                "stats", "its counters, and the memory use of its process", async () => await inspector.StatsAsync().ConfigureAwait(false)),
            new Lookup(inspector),
            new LogQuery(peer),
            new TopicsQuery(peer),
            new SubscriptionsQuery(peer),
            new LifeCycleQuery(peer),
            new BansQuery(peer),
            new ClaimsQuery(peer),
            new ChannelsQuery(peer),
        ];
    }

    private sealed class Query(string name, string does, Func<Task<object>> answer) : IInspectionQuery
    {
        public string Name => name;

        public string Does => does;

        public Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
            ? answer()
            : throw new InspectionException($"'{name}' takes no argument, but '{argument}' was given.");
    }

    private sealed class Lookup(PeerInspector inspector) : IInspectionQuery
    {
        public string Name => "lookup";

        public string Argument => "ID";

        public string Does => "looks for a peer by its id, and shows who is closest to it";

        public bool AsksOthers => true;

        public async Task<object> AnswerAsync(string argument, CancellationToken stop) => PeerId.TryParse(argument, out var target)
            ? await inspector.LookupAsync(target).ConfigureAwait(false)
            : throw new InspectionException($"ID is '{argument}'; an id has {2 * PeerId.Size} hexadecimal digits.");
    }
}
