using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using HyperToken.Benchmarks.CutOff;

namespace HyperToken.Benchmarks.Large;

/// <summary>Publishes messages with random content, from all peers in turn, and checks what arrives.</summary>
internal sealed class LargeTraffic(HyperTokenNetwork network, LargeOptions options)
{
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2);
    private readonly ConcurrentDictionary<int, (Message Message, byte[] Hash)> _sent = [];
    private int _damaged;

    public IEnumerable<Message> Messages => _sent.Values.Select(sent => sent.Message);

    /// <summary>The number of deliveries that match no published message.</summary>
    public int Damaged => Volatile.Read(ref _damaged);

    /// <summary>Starts the peers.</summary>
    public async Task StartAsync()
    {
        for (var peer = 0; peer < options.Peers; peer++)
        {
            var self = peer;
            await network.AddNodeAsync(NodePorts.Direct(), bytes => OnReceived(self, bytes));
        }
    }

    /// <summary>Publishes the messages with these numbers. The next one follows when an earlier one has arrived everywhere.</summary>
    public Task PublishAsync(int first, int end) =>
        Parallel.ForAsync(first, end, new ParallelOptions { MaxDegreeOfParallelism = options.AtOnce }, async (number, stop) =>
        {
            var content = RandomNumberGenerator.GetBytes(options.Bytes);
            BinaryPrimitives.WriteInt32LittleEndian(content, number);
            var hash = SHA256.HashData(content);
            var message = new Message(number, number % options.Peers, options.Peers);
            _sent[number] = (message, hash);
            await network.PublishAsync(message.Publisher, content);
            while (!message.IsReceivedBy(options.Peers) && Stopwatch.GetElapsedTime(message.PublishedAt) < DeliveryTimeout)
                await Task.Delay(5, stop);
        });

    private void OnReceived(int peer, byte[] content)
    {
        if (_sent.TryGetValue(Message.NumberOf(content), out var sent) && sent.Hash.AsSpan().SequenceEqual(SHA256.HashData(content)))
            sent.Message.OnReceived(peer);
        else
            Interlocked.Increment(ref _damaged);
    }
}
