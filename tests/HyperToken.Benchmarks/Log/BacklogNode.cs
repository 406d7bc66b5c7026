using System.Collections;
using Akka.Actor;
using HyperToken.Benchmarks.Cluster;

namespace HyperToken.Benchmarks.Log;

/// <summary>One process of a <see cref="BacklogRun"/>: a replica with a file, which publishes or works on command.</summary>
internal sealed class BacklogNode(LogNode node)
{
    public const string Verb = "backlog-node";

    private const string Declaration = $"{{ topic = {LogNode.Topic}, keep-bytes = 64 GiB, keep-for = 1 m }}";

    private readonly Payload _payload = Payload.Bytes(256);
    private volatile int _handled;
    private volatile int _faults;

    public static Task<int> RunAsync(string folder, string? seed) => ChildProcess.ServeAsync(async () =>
    {
        var node = await LogNode.StartAsync(seed is null ? null : Address.Parse(seed), LogNode.WithFile(folder, sync: false), Declaration);
        return new BacklogNode(node).AnswerAsync;
    });

    private async Task<object?> AnswerAsync(string[] command)
    {
        if (command is ["publish", var first, var count])
        {
            foreach (var numbers in Enumerable.Range(int.Parse(first), int.Parse(count)).Chunk(512))
                await Task.WhenAll(numbers.Select(number => node.Topics.PublishAsync(LogNode.Topic, _payload.Create(number))));
        }
        else if (command is ["work", var total])
        {
            await WorkAsync(new BitArray(int.Parse(total)));
        }

        return new State($"{node.Address}", _handled, _faults, Environment.WorkingSet >> 20);
    }

    private Task<IAsyncDisposable> WorkAsync(BitArray seen) =>
        node.Topics.HandleAsync<byte[]>(LogNode.Topic, new() { Group = "billing", OnGap = _ => _faults++ }, (order, _) =>
        {
            var number = Payload.NumberOf(order.Message);
            if (!seen[number])
                _handled++;
            else if (!order.MayBeRepeated)
                _faults++;
            seen[number] = true;
            return Task.CompletedTask;
        });

    /// <summary>The answer to every command. Faults are gaps and unmarked repetitions.</summary>
    public sealed record State(string Address, int Handled, int Faults, long MiB);
}
