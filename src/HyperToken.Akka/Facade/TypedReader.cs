using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using HyperToken.Actors;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Serialization;

namespace HyperToken.Facade;

/// <summary>Collects the messages of one type from its creation on, and converts them on the thread that reads them.</summary>
internal sealed class TypedReader<T>(HyperTokenPeer peer, PeerSubscriptions subscriptions, string type) : IDisposable
{
    private readonly Payloads _payloads = Payloads.For(peer.Extension.System);
    private readonly MessageReader _reader = subscriptions.OpenReader(type);
    private bool _isEnumerated;

    /// <summary>The token also ends the collecting if the messages are never enumerated.</summary>
    public IAsyncEnumerable<Received<T>> ReadAllAsync(Action<IPeerEvent>? onMissed, CancellationToken stop) =>
        EnumerateAsync(onMissed, stop.UnsafeRegister(_ => Dispose(), state: null), stop);

    public void Dispose() => _reader.Dispose();

    private async IAsyncEnumerable<Received<T>> EnumerateAsync(
        Action<IPeerEvent>? onMissed, CancellationTokenRegistration untilEnumerated, [EnumeratorCancellation] CancellationToken stop)
    {
        if (Interlocked.Exchange(ref _isEnumerated, true))
            throw new InvalidOperationException("These messages have been enumerated before. Call ReadAsync for each loop.");

        untilEnumerated.Unregister();
        using var reader = _reader;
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
            return new Received<T>(_payloads.Read<T>(message.Body.Payload, message.Body.ClientId is not null), message.Body);
        }
        catch (SerializationException unreadable)
        {
            subscriptions.OnUnreadable(message.Body, unreadable);
            return null;
        }
    }
}
