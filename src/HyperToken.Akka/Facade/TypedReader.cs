using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Serialization;

namespace HyperToken.Facade;

/// <summary>Collects the messages of one type from its creation on, and converts them on the thread that reads them.</summary>
internal sealed class TypedReader<T>(HyperTokenPeer peer, string type)
{
    private readonly Payloads _payloads = Payloads.For(peer.Extension.System);
    private MessageReader? _reader = peer.Subscriptions.OpenReader(type);

    public async IAsyncEnumerable<Received<T>> ReadAllAsync(Action<IPeerEvent>? onMissed, [EnumeratorCancellation] CancellationToken stop)
    {
        using var reader = Interlocked.Exchange(ref _reader, null)
            ?? throw new InvalidOperationException("These messages have been enumerated before. Call ReadAsync for each loop.");

        while (await reader.ReadAsync(stop).ConfigureAwait(false) is { } peerEvent)
        {
            if (peerEvent is not MessageReceived message)
                onMissed?.Invoke(peerEvent);
            else if (TryConvert(message) is { } received)
                yield return received;
        }
    }

    private Received<T>? TryConvert(MessageReceived message)
    {
        try
        {
            return new Received<T>(_payloads.Read<T>(message.Body.Payload), message.Body);
        }
        catch (SerializationException unreadable)
        {
            peer.Subscriptions.OnUnreadable(message.Body, unreadable);
            return null;
        }
    }
}
