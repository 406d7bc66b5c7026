using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Operations;

/// <summary>Collects the responses to one status request or trace, until it is disposed.</summary>
internal sealed class StatusResponses<T> : IDisposable
    where T : class
{
    private readonly ConcurrentDictionary<PeerId, (PeerId From, T Content, double AfterMs)> _responses = new();
    private readonly long _beganAt = Stopwatch.GetTimestamp();

    /// <summary>It is not disposed, because late responses still release it.</summary>
    private readonly SemaphoreSlim _arrived = new(0);
    private readonly IActorRef _statusActor;
    private readonly ulong _question;
    private readonly int _limit;

    public StatusResponses(
        IActorRef statusActor, StatusQuestion question, Func<EnvelopeBody, T?> read, int maxExpected = StatusQuestion.MaxAnswers)
    {
        // Any peer can respond unasked, so limit the responses. A sample stays well below twice the expected number.
        _limit = 2 * maxExpected;
        _statusActor = statusActor;
        _question = question.Number;
        statusActor.Tell(new StatusActor.AddResponseHandler(_question, message => Add(message.Origin, read(message))));
    }

    /// <summary>Returns the responses as soon as all reached peers have responded, or those that have arrived by the time-out.</summary>
    /// <remarks>An unfinished count does not tell how many will respond.</remarks>
    public Task<(PeerId From, T Content, double AfterMs)[]> WaitForAsync(ReachKnown reach, TimeSpan timeout) =>
        WaitForAsync(reach.IsComplete ? reach.Reached : long.MaxValue, timeout);

    /// <summary>Returns the responses as soon as there are this many, or those that have arrived by the time-out.</summary>
    public async Task<(PeerId From, T Content, double AfterMs)[]> WaitForAsync(long count, TimeSpan timeout)
    {
        var since = Stopwatch.GetTimestamp();
        while (_responses.Count < count && timeout - Stopwatch.GetElapsedTime(since) is { Ticks: > 0 } rest)
            await _arrived.WaitAsync(rest).ConfigureAwait(false);

        return [.. _responses.Values];
    }

    public void Dispose() => _statusActor.Tell(new StatusActor.RemoveResponseHandler(_question));

    private void Add(PeerId from, T? content)
    {
        if (content is not null && _responses.Count < _limit
            && _responses.TryAdd(from, (from, content, Stopwatch.GetElapsedTime(_beganAt).TotalMilliseconds)))
            _arrived.Release();
    }
}
