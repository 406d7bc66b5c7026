using HyperToken.Inspection;
using HyperToken.Node.Up.Commands;
using HyperToken.Operations;

namespace HyperToken.Node.Up;

/// <summary>The admin queries of <c>hypertoken up</c>: the list of its peers, and the queries that every peer answers.</summary>
internal static class UpQueries
{
    public static IReadOnlyList<IInspectionQuery> Of(UpNetwork network) =>
    [
        new Peers(network),
        network.Picture!,
        new WholeNetworkQuery("network", "all peers, as they answer the first live one", status => new NetworkQuery(status), network),
        new Trace(network),

        // The peers of a run have no subscriptions.
        .. PeerQueries.Of(network.LivePeers[0].Peer).Where(query => query is not SubscriptionsQuery)
            .Select(query =>
                query.Argument is null ? (IInspectionQuery)new AnyPeerQuery(query, network) : new FirstPeerQuery(query, network)),
    ];

    private static IInspectionQuery Find(UpPeer peer, string name) => PeerQueries.Of(peer.Peer).Single(query => query.Name == name);

    /// <summary>Peers begin to answer status requests only when one comes, so that other runs do not pay for an actor each.</summary>
    /// <returns>The status of the first live peer.</returns>
    private static async Task<NetworkStatus> StartStatusesAsync(UpNetwork network, CancellationToken stop) =>
        (await UpNetwork.ForEachAsync(network.LivePeers, peer => peer.StartStatusAsync(), stop))[0];

    /// <summary>A query with an argument of its own. The first live peer answers it.</summary>
    private sealed class FirstPeerQuery(IInspectionQuery query, UpNetwork network) : IInspectionQuery
    {
        public string Name => query.Name;

        public string? Argument => query.Argument;

        public string Does => query.Does;

        public bool AsksOthers => query.AsksOthers;

        public async Task<object> AnswerAsync(string argument, CancellationToken stop)
        {
            if (query is TopicsQuery)
                await StartStatusesAsync(network, stop);

            return await Find(network.LivePeers[0], Name).AnswerAsync(argument, stop);
        }
    }

    /// <summary>Adds an optional PEER argument to a query that takes none. That peer answers it, by default the first live one.</summary>
    private sealed class AnyPeerQuery(IInspectionQuery query, UpNetwork network) : IInspectionQuery
    {
        public string Name => query.Name;

        public string Argument => "[PEER]";

        public string Does => query.Does;

        public Task<object> AnswerAsync(string argument, CancellationToken stop)
        {
            var peer = argument.Length == 0 ? network.LivePeers[0] : Resolve(argument);
            return Find(peer, Name).AnswerAsync(argument: "", stop);
        }

        private UpPeer Resolve(string argument)
        {
            try
            {
                return PeerResolver.Resolve(argument, network);
            }
            catch (SlashCommandException unknown)
            {
                throw new InspectionException(unknown.Message);
            }
        }
    }

    /// <summary>A query that the first live peer puts to all others.</summary>
    private class WholeNetworkQuery(string name, string does, Func<NetworkStatus, IInspectionQuery> create, UpNetwork network)
        : IInspectionQuery
    {
        public string Name => name;

        public string Does => does;

        public bool AsksOthers => true;

        public async Task<object> AnswerAsync(string argument, CancellationToken stop) =>
            await create(await FirstStatusAsync(stop)).AnswerAsync(argument, stop);

        protected Task<NetworkStatus> FirstStatusAsync(CancellationToken stop) => StartStatusesAsync(network, stop);
    }

    private sealed class Trace(UpNetwork network)
        : WholeNetworkQuery(TraceQuery.QueryName, TraceQuery.Description, status => new TraceQuery(new NetworkQuery(status)), network),
            ITraceQuery
    {
        public async Task<object> TraceChannelAsync(string channel, CancellationToken stop) =>
            await (await FirstStatusAsync(stop)).Tracer.TraceAsync(channel, stop);
    }

    /// <summary>Lists all peers. Querying every peer is expensive, so it sets <c>AsksOthers</c> to be rate-limited.</summary>
    private sealed class Peers(UpNetwork network) : IInspectionQuery
    {
        public string Name => "peers";

        public string Does => "the live peers of the run";

        public bool AsksOthers => true;

        public async Task<object> AnswerAsync(string argument, CancellationToken stop)
        {
            var peers = await PeersEvent.OfAsync(network, stop);
            return new PeerList(peers.Live, peers.Killed, peers.Peers);
        }
    }

    private sealed record PeerList(int Live, int Killed, IReadOnlyList<PeerLine> Peers);
}
