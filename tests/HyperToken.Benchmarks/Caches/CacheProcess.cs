using System.Collections.Concurrent;
using System.Globalization;
using Akka.Hosting;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Caching;
using HyperToken.Clustering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace HyperToken.Benchmarks.Caches;

/// <summary>The state of one cache after a cut.</summary>
/// <param name="Missed">Invalidations of other nodes that it has not applied.</param>
/// <param name="Stale">Entries that it still serves, although another node has removed them.</param>
/// <param name="Dropped">Entries that it has lost, although no node has removed them.</param>
internal sealed record Staleness(int Missed, int Stale, int Dropped);

/// <summary>One process of a <see cref="CacheFleet"/>: a host with one cache, and no second level.</summary>
internal sealed class CacheProcess(Contender system, int node, Board board)
{
    public const string Verb = "cache-node";

    /// <summary>The number of entries that each node removes during a cut.</summary>
    public const int CutKeys = 1000;

    private static readonly FusionCacheEntryOptions OwnCopy = new(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true };

    private readonly Inbox[] _inboxes = [.. Enumerable.Range(0, board.Nodes).Select(other => new Inbox(board, other, node))];
    private readonly ConcurrentDictionary<string, bool> _removedInCut = new();
    private IFusionCache _cache = null!;
    private long _sent;

    /// <param name="args">The system's name, the node's number, and the file of the <see cref="Board"/>.</param>
    public static Task<int> RunAsync(string[] args)
    {
        var board = new Board(args[2], CacheFleet.Nodes);
        var process = new CacheProcess(CachesRun.Systems.Single(each => each.Name == args[0]), (int)Number(args[1]), board);
        return ChildProcess.ServeAsync(() => Task.FromResult<Func<string[], Task<object?>>>(process.AnswerAsync));
    }

    private static long Number(ReadOnlySpan<char> text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static IEnumerable<string> KeysOf(object remover) => Enumerable.Range(0, CutKeys).Select(key => $"cut:{remover}:{key}");

    private async Task<object?> AnswerAsync(string[] command)
    {
        var removedByOthers = board.OthersThan(node).SelectMany(other => KeysOf(other));
        switch (command)
        {
            case ["start", var inside, var outside, var first]:
                await StartAsync(inside, outside, first);
                return null;
            case ["greet"]:
                await new Publisher(board, node, RemoveAsync).GreetAsync();
                return null;
            case ["publish", var name, var seconds]:
                return await new Publisher(board, node, RemoveAsync).RunAsync(Case.Named(name)!, TimeSpan.FromSeconds(Number(seconds)));
            case ["delays"]:
                return _inboxes.SelectMany(inbox => inbox.TakeDelays()).ToArray();
            case ["fill"]:
                foreach (var key in removedByOthers.Concat(KeysOf("none")))
                    await _cache.SetAsync(key, 1, OwnCopy);
                return null;
            case ["remove", var from, var count]:
                foreach (var key in KeysOf(node).Skip((int)Number(from)).Take((int)Number(count)))
                    await _cache.RemoveAsync(key);
                return null;
            case ["staleness"]:
                return new Staleness(
                    removedByOthers.Count(key => !_removedInCut.ContainsKey(key)),
                    removedByOthers.Count(key => _cache.TryGet<int>(key).HasValue),
                    KeysOf("none").Count(key => !_cache.TryGet<int>(key).HasValue));
            default:
                throw new ArgumentException($"Unknown command: {string.Join(' ', command)}");
        }
    }

    /// <param name="inside">The port at which an Akka node listens.</param>
    /// <param name="outside">The port at which the others reach it.</param>
    /// <param name="first">The port of the seed node, or of Redis.</param>
    private async Task StartAsync(string inside, string outside, string first)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        var cache = builder.Services.AddFusionCache().WithMemoryCache(new WatchedMemory(OnRemoved));
        if (system == CachesRun.Redis)
        {
            cache.WithStackExchangeRedisBackplane(redis => redis.Configuration = $"127.0.0.1:{first}");
        }
        else
        {
            cache.WithHyperTokenBackplane();
            builder.Services.AddAkka("caches", akka => akka.AddHocon($$"""
                akka {
                  loglevel = OFF
                  actor.provider = cluster
                  remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{inside}}, public-port = {{outside}} }
                  cluster.seed-nodes = ["akka.tcp://caches@127.0.0.1:{{first}}"]
                }
                {{(system == CachesRun.Direct ? "hypertoken.link.cluster-port = 0" : "")}}
                """, HoconAddMode.Prepend)).AddHyperToken();
        }

        var host = builder.Build();
        await host.StartAsync();
        _cache = host.Services.GetRequiredService<IFusionCache>();
        if (system != CachesRun.Redis)
            await ClusterPeer.Of(host.Services.GetRequiredService<Akka.Actor.ActorSystem>()).Tried;
    }

    /// <summary>The key carries the publisher, and the stamp that an <see cref="Inbox"/> expects.</summary>
    private ValueTask RemoveAsync(object message) => _cache.RemoveAsync(
        FormattableString.Invariant($"{node}:{Interlocked.Increment(ref _sent)}:{BitConverter.ToInt64((byte[])message)}"));

    private void OnRemoved(string key)
    {
        if (key.StartsWith("cut:", StringComparison.Ordinal))
            _removedInCut[key] = true;
        else if (key[0] - '0' is var publisher && publisher != node)
            _inboxes[publisher].Heard(Inbox.Stamped(sizeof(long), Number(key.AsSpan(key.LastIndexOf(':') + 1))));
    }
}
