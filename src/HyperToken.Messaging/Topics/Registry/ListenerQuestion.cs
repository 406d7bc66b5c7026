using Google.Protobuf;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Asks every node once for its own listeners. That takes one small answer from each, whereas the <see cref="Registry"/> takes a session
/// between any two.
/// </summary>
/// <param name="Status">The number of the request.</param>
/// <param name="Topic">The topic whose subscribers are wanted, or empty for all listeners.</param>
internal sealed record ListenerQuestion(StatusQuestion Status, string Topic)
{
    private const int MaxListed = 100;

    public static ListenerQuestion? TryRead(EnvelopeBody broadcast) =>
        NodeStatus.TryReadPayload(broadcast)?.Asked is { HasListenersOf: true } asked
            ? new(StatusQuestion.TryRead(broadcast)!, asked.ListenersOf)
            : null;

    public static ListenerAnswer? TryReadAnswer(EnvelopeBody message)
    {
        if (NodeStatus.TryReadPayload(message)?.Listeners is not { } answer)
            return null;

        var listeners = answer.Listeners.Take(MaxListed).Select(each => new ListenerInfo(
            message.Origin, answer.Node, new((RegistrationKind)each.Kind, each.Name, each.Label), int.CreateSaturating(each.Actors)));
        return new ListenerAnswer([.. listeners], answer.More);
    }

    public byte[] ToPayload() => new StatusPayload { Asked = new StatusAsked(Status.ToWire()) { ListenersOf = Topic } }.ToByteArray();

    public bool Selects(ListenerInfo listener) => Topic.Length == 0 || listener.Registration.SubscribesTo(Topic);

    /// <summary>Returns the payload with which a node that has these listeners answers.</summary>
    public byte[] Answer(IEnumerable<ListenerInfo> own)
    {
        ListenerInfo[] selected = [.. own.Where(Selects)];
        var answer = new StatusListeners
        {
            Number = Status.Number,
            Node = selected.FirstOrDefault()?.Node ?? "",
            Listeners = { selected.Take(MaxListed).Select(ToWire) },
            More = (uint)Math.Max(0, selected.Length - MaxListed),
        };
        return new StatusPayload { Listeners = answer }.ToByteArray();
    }

    private static StatusListener ToWire(ListenerInfo listener) => new()
    {
        Kind = (uint)listener.Registration.Kind,
        Name = listener.Registration.Name,
        Label = listener.Registration.Label,
        Actors = (uint)listener.Count,
    };
}

/// <summary>One node's answer to a <see cref="ListenerQuestion"/>.</summary>
/// <param name="Listeners">Its listeners.</param>
/// <param name="More">The number of those that it has left out.</param>
internal sealed record ListenerAnswer(ListenerInfo[] Listeners, long More);
