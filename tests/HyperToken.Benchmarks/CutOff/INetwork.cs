namespace HyperToken.Benchmarks.CutOff;

/// <summary>A network in which every published message should reach all other nodes.</summary>
internal interface INetwork : IAsyncDisposable
{
    /// <summary>Starts another node, and completes when it has joined the earlier nodes.</summary>
    /// <param name="ports">The ports at which the node listens and at which other nodes reach it.</param>
    /// <param name="onReceived">Called with every message that the node hands to its application.</param>
    Task AddNodeAsync(NodePorts ports, Action<byte[]> onReceived);

    /// <summary>Publishes a message at one node.</summary>
    Task PublishAsync(int node, byte[] message);
}
