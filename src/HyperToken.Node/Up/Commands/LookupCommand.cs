using System.Diagnostics;
using System.Globalization;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Node.Up.Commands;

internal sealed class LookupCommand : ISlashCommand
{
    private const int MaxLookups = 1_000_000;
    private const int MaxConcurrentLookups = 16;

    public string Usage => "/lookup ID|random N";

    public string Description =>
        "looks up an id from the peer whose contacts are farthest from it, or the ids of N random peers from random peers";

    public Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop) =>
        argument.Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["random", var count] => LookupRandomAsync(ParseCount(count), context.Network, stop),
            [var id] when id != "random" => LookupIdAsync(id, context.Network),
            _ => throw new SlashCommandException("name an id, a peer, or 'random N'"),
        };

    private static int ParseCount(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is >= 1 and <= MaxLookups
            ? count
            : throw new SlashCommandException($"N is '{text}'; allowed: a whole number from 1 to {MaxLookups}");

    private static async Task<ProgramEvent> LookupRandomAsync(int count, UpNetwork network, CancellationToken stop)
    {
        var pairs = new (UpPeer From, PeerId Target)[count];
        foreach (ref var pair in pairs.AsSpan())
        {
            var target = network.RandomPeer().Id;
            pair = (network.RandomPeer(except: target), target);
        }

        var start = Stopwatch.GetTimestamp();
        var lookups = await pairs.SelectAsync(MaxConcurrentLookups, pair => MeasureAsync(pair.From, pair.Target), stop);
        var took = Stopwatch.GetElapsedTime(start);
        network.Picture?.Show(LookupPicture.Of(pairs[^1].From, lookups[^1]));
        var routable = await RoutablePeersAsync(network, stop);
        var recall = pairs.Zip(lookups, (pair, lookup) => RecallOf(lookup.Result, pair.From.Id, routable, network.K)).Average();
        return LookupEvent.Of(lookups, took) with { Recall = Math.Round(recall, 4) };
    }

    /// <summary>The peers that a lookup can return. Leaves are in no routing table.</summary>
    private static async Task<PeerId[]> RoutablePeersAsync(UpNetwork network, CancellationToken stop)
    {
        if (!network.HasRoles)
            return [.. network.LivePeers.Select(peer => peer.Id)];

        var reports = await network.InspectAsync(stop);
        return [.. reports.Where(report => report.Self.Mode == ContactMode.Server).Select(report => report.Self.Id)];
    }

    /// <summary>The fraction of the k closest routable peers that the lookup found, excluding the peer that ran the lookup.</summary>
    private static double RecallOf(LookupResult result, PeerId origin, IReadOnlyList<PeerId> routable, int k)
    {
        var others = routable.Where(id => id != origin).ToArray();
        Array.Sort(others, (left, right) => result.Target.CompareDistance(left, right));
        var closest = others.Take(k).ToHashSet();
        return closest.Count == 0 ? 1 : (double)result.Closest.Count(contact => closest.Contains(contact.Id)) / closest.Count;
    }

    private static async Task<ProgramEvent> LookupIdAsync(string text, UpNetwork network)
    {
        var target = PeerId.TryParse(text, out var id) ? id : PeerResolver.Resolve(text, network).Id;

        // A random peer often knows the target, and would show nothing of how a lookup closes in.
        var from = network.FarthestFrom(target);
        var start = Stopwatch.GetTimestamp();
        var lookup = await MeasureAsync(from, target);
        network.Picture?.Show(LookupPicture.Of(from, lookup));
        return LookupEvent.Of([lookup], Stopwatch.GetElapsedTime(start)) with
        {
            Target = target.ToString(),
            From = from.Id.ToString(),
            Closest = [.. lookup.Result.Closest.Select(contact => contact.Id.ToString())],
            Supernodes = lookup.Supernodes.Count == 0 ? null : [.. lookup.Supernodes.Select(contact => contact.Id.ToString())],
        };
    }

    /// <summary>
    /// Looks up a peer, and measures the time. If no routing table has it, looks for the record in which a leaf publishes its supernodes.
    /// </summary>
    private static async Task<PeerLookup> MeasureAsync(UpPeer from, PeerId target)
    {
        var start = Stopwatch.GetTimestamp();
        var result = await from.Peer.FindNodeAsync(target);
        var located = result.Found ? null : await from.Peer.LocateAsync(target);
        return new PeerLookup(result, located?.Supernodes ?? [], Stopwatch.GetElapsedTime(start));
    }
}
