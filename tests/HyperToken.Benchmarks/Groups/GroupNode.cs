using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Clustering;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace HyperToken.Benchmarks.Groups;

/// <summary>How the members of a group get their jobs.</summary>
internal enum MemberKind
{
    Methods,
    Actors,
    JetStream,
}

/// <summary>One process of a <see cref="GroupFleet"/>: its publisher or a member. Both systems have their default settings.</summary>
internal static class GroupNode
{
    public const string Verb = "groups-node";

    private const string Topic = "jobs";
    private const string Group = "workers";

    /// <param name="kind">The system.</param>
    /// <param name="port">The port of the NATS server, or of the publisher, which is the cluster's seed node.</param>
    /// <param name="isMember">Whether the process handles jobs.</param>
    public static Task<int> RunAsync(MemberKind kind, string port, bool isMember) => ChildProcess.ServeAsync(async () =>
    {
        var jobs = new Jobs();
        var publish = kind == MemberKind.JetStream
            ? await ConnectAsync(port, isMember ? jobs : null)
            : await JoinAsync(kind, port, isMember ? jobs : null);
        return async command =>
        {
            switch (command)
            {
                case ["ready"]:
                    return null;
                case ["hold"]:
                    jobs.Hold();
                    return null;
                case ["release"]:
                    jobs.Release();
                    return null;
                case ["count"]:
                    return jobs.Count;
                case ["take"]:
                    return jobs.Take();
                case ["publish", .. var words]:
                    var numbers = Array.ConvertAll(words, word => int.Parse(word, CultureInfo.InvariantCulture));
                    return await PublishAsync(publish, first: numbers[0], count: numbers[1], millis: numbers[2], calls: numbers[3]);
                default:
                    throw new ArgumentException($"Unknown command: {string.Join(' ', command)}");
            }
        };
    });

    /// <summary>Returns the timestamp at which publishing began.</summary>
    private static async Task<long> PublishAsync(Func<byte[], Task> publish, int first, int count, int millis, int calls)
    {
        var (began, next) = (Stopwatch.GetTimestamp(), first - 1);
        await Task.WhenAll(Enumerable.Range(0, calls).Select(async _ =>
        {
            while (Interlocked.Increment(ref next) is var number && number < first + count)
                await publish(Jobs.Create(number, millis));
        }));
        return began;
    }

    private static async Task<Func<byte[], Task>> JoinAsync(MemberKind kind, string seedPort, Jobs? jobs)
    {
        var system = ActorSystem.Create("groups", $$"""
            akka {
              loglevel = WARNING
              actor.provider = cluster
              remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{(jobs is null ? seedPort : "0")}} }
              cluster.seed-nodes = ["akka.tcp://groups@127.0.0.1:{{seedPort}}"]
            }
            """);
        var topics = (await ClusterPeer.StartAsync(system)).Topics;
        var isUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(isUp.SetResult);
        await isUp.Task;
        if (jobs is not null && kind == MemberKind.Actors)
            await topics.SubscribeGroupAsync(Topic, Group, system.ActorOf(Props.Create(() => new Worker(jobs))));
        else if (jobs is not null)
            await topics.HandleAsync<byte[]>(Topic, new() { Group = Group }, (job, _) => jobs.HandleAsync(job.Message, job));

        return job => topics.PublishAsync(Topic, job);
    }

    private static async Task<Func<byte[], Task>> ConnectAsync(string port, Jobs? jobs)
    {
        var connection = new NatsConnection(NatsServer.ClientOptions($"nats://127.0.0.1:{port}"));
        await connection.ConnectAsync();
        var client = new NatsJSContext(connection);
        if (jobs is null)
        {
            await client.CreateStreamAsync(new StreamConfig(Topic, [Topic]) { NumReplicas = 1, Storage = StreamConfigStorage.Memory });
            await client.CreateOrUpdateConsumerAsync(Topic, new ConsumerConfig(Group) { AckPolicy = ConsumerConfigAckPolicy.Explicit });
        }
        else
        {
            _ = ConsumeAsync(await client.GetConsumerAsync(Topic, Group), jobs).ContinueWith(
                ended => Environment.FailFast("The consumer has ended.", ended.Exception), TaskScheduler.Default);
        }

        return async job => (await client.PublishAsync(Topic, job)).EnsureSuccess();
    }

    private static async Task ConsumeAsync(INatsJSConsumer consumer, Jobs jobs)
    {
        await foreach (var job in consumer.ConsumeAsync<byte[]>())
        {
            await jobs.HandleAsync(job.Data!, message: null);
            await job.AckAsync();
        }
    }

    private sealed class Worker : ReceiveActor
    {
        public Worker(Jobs jobs) => ReceiveAsync<Confirmable<byte[]>>(async job =>
        {
            await jobs.HandleAsync(job.Message, job);
            job.Confirm();
        });
    }
}
