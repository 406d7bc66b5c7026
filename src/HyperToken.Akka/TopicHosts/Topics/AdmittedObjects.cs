using System.Diagnostics.CodeAnalysis;
using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.TopicHosts;

/// <summary>
/// Buffers objects whose publish calls have already completed, until the topics' actor routes them to named actors or to the subscribers of
/// a selective (not broadcast) topic. Callers that need the number of receivers wait for that actor instead.
/// </summary>
internal sealed class AdmittedObjects(PublishQueue queue) : IAdmission
{
    private readonly Queue<RoutedPublication> _taken = [];
    private int _bytes;

    /// <summary>Set before any caller can reach the queue.</summary>
    public TopicsHandle Topics { private get; set; } = null!;

    /// <summary>The number of objects that have left the queue and are not routed yet.</summary>
    public int Count => _taken.Count;

    public void UpdateAdmission(bool hasCapacity) =>
        queue.StartAdmitting(this, hasCapacity ? SendBuffer.Capacity.Minus(Count, _bytes) : PublishCapacity.None);

    public bool TryTake([NotNullWhen(true)] out RoutedPublication? next)
    {
        if (Count == 0)
        {
            foreach (var publication in queue.TakeAdmitted())
            {
                _taken.Enqueue((RoutedPublication)publication);
                _bytes += publication.Payload.Length;
            }
        }

        _taken.TryDequeue(out next);
        _bytes -= next?.Payload.Length ?? 0;
        return next is not null;
    }

    bool IAdmission.TryAdmit(Publication publication)
    {
        if (publication is not RoutedPublication { MayCompleteBeforeRouting: true } routed)
            return false;

        routed.Admit(Topics);
        return true;
    }
}
