using System.Globalization;
using Akka.Hosting;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Clustering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>One process of a <see cref="BackplaneFleet"/>.</summary>
internal abstract class BackplaneProcess
{
    public const string Verb = "backplane-node";

    /// <summary>The number of messages that each node sends during a cut.</summary>
    public const int CutMessages = 1000;

    private readonly Contender _system;
    private readonly SharedCounters _counters;

    /// <param name="args">The system's name, the node's number, and the file of the <see cref="SharedCounters"/>.</param>
    protected BackplaneProcess(string[] args)
    {
        (_system, Node) = (BackplaneRun.Systems.Single(each => each.Name == args[0]), (int)Number(args[1]));
        _counters = new SharedCounters(args[2], BackplaneFleet.Nodes);
        Inboxes = [.. Enumerable.Range(0, _counters.Nodes).Select(other => new Inbox(_counters, other, Node))];
    }

    protected int Node { get; }

    protected IEnumerable<int> Others => _counters.OthersThan(Node);

    protected Inbox[] Inboxes { get; }

    public Task<int> RunAsync() => ChildProcess.ServeAsync(() => Task.FromResult<Func<string[], Task<object?>>>(AnswerAsync));

    protected static long Number(ReadOnlySpan<char> text) => long.Parse(text, CultureInfo.InvariantCulture);

    /// <param name="redis">The address of Redis, or null for our backplane.</param>
    /// <param name="addNode">Adds the actor system that our backplane needs.</param>
    protected abstract Task<IHost> StartAsync(string? redis, Action<IServiceCollection> addNode);

    protected abstract ValueTask SendAsync(object message);

    protected virtual Task BeforeCutAsync() => Task.CompletedTask;

    protected abstract Task SendInCutAsync(int number);

    /// <summary>Returns the counts of <see cref="BackplaneRun.CutColumns"/>.</summary>
    protected abstract int[] CountAfterCut();

    private async Task<object?> AnswerAsync(string[] command)
    {
        switch (command)
        {
            case ["start", var inside, var outside, var first]:
                var redis = _system == BackplaneRun.Redis ? $"127.0.0.1:{first}" : null;
                var host = await StartAsync(redis, services => AddNode(services, inside, outside, first));
                if (redis is null)
                    await ClusterPeer.Of(host.Services.GetRequiredService<Akka.Actor.ActorSystem>()).Tried;
                return null;
            case ["greet"]:
                await new Publisher(_counters, Node, SendAsync).GreetAsync();
                return null;
            case ["publish", var name, var seconds]:
                return await new Publisher(_counters, Node, SendAsync).RunAsync(Case.Named(name)!, TimeSpan.FromSeconds(Number(seconds)));
            case ["delays"]:
                return Inboxes.SelectMany(inbox => inbox.TakeDelays()).ToArray();
            case ["before-cut"]:
                await BeforeCutAsync();
                return null;
            case ["in-cut", var from, var count]:
                foreach (var number in Enumerable.Range((int)Number(from), (int)Number(count)))
                    await SendInCutAsync(number);
                return null;
            case ["after-cut"]:
                return CountAfterCut();
            default:
                throw new ArgumentException($"Unknown command: {string.Join(' ', command)}");
        }
    }

    /// <param name="services">The host's services.</param>
    /// <param name="inside">The port at which the node listens.</param>
    /// <param name="outside">The port at which other nodes reach the node.</param>
    /// <param name="seed">The port of the seed node.</param>
    private void AddNode(IServiceCollection services, string inside, string outside, string seed) =>
        services.AddAkka("backplane", akka => akka.AddHocon($$"""
            akka {
              loglevel = OFF
              actor.provider = cluster
              remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{inside}}, public-port = {{outside}} }
              cluster.seed-nodes = ["akka.tcp://backplane@127.0.0.1:{{seed}}"]
            }
            {{(_system == BackplaneRun.Direct ? "hypertoken.link.cluster-port = 0" : "")}}
            """, HoconAddMode.Prepend)).AddHyperToken();
}
