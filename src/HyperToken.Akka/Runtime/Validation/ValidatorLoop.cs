using System.Collections.Concurrent;
using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;

namespace HyperToken.Runtime;

/// <summary>
/// Answers a peer's <see cref="ValidationWanted"/>. It begins the calls one at a time on the thread pool, in the order of arrival. So a
/// validator that blocks holds up neither the peer's actor nor more than one thread, and calls that await something still overlap.
/// </summary>
internal sealed class ValidatorLoop
{
    private readonly ApplicationValidator<EnvelopeBody> _validator;
    private readonly PeerClock _clock;
    private readonly Channel<(ValidationWanted Request, IActorRef Peer)> _requests;
    private readonly ConcurrentQueue<Validated> _answers = [];
    private bool _isPeerWoken;

    /// <param name="validator">The application's validator.</param>
    /// <param name="maxWaiting">The most messages that the peer holds back. It has given up on any request before so many others.</param>
    /// <param name="clock">The clock of the requests' deadlines.</param>
    /// <param name="stopped">Ends the loop.</param>
    public ValidatorLoop(ApplicationValidator<EnvelopeBody> validator, int maxWaiting, PeerClock clock, CancellationToken stopped)
    {
        _validator = validator;
        _clock = clock;
        _requests = Channel.CreateBounded<(ValidationWanted, IActorRef)>(
            new BoundedChannelOptions(maxWaiting) { FullMode = BoundedChannelFullMode.DropOldest });
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(() => RunAsync(stopped), stopped);
    }

    /// <summary>The message that tells the peer's actor to call <see cref="TakeAnswers"/>.</summary>
    public object WakeUp { private get; init; } = AnswersAvailable.Instance;

    public void Post(ValidationWanted request, IActorRef peer)
    {
        // Behind a call that blocks, overdue requests would keep their payloads alive.
        while (_requests.Reader.TryPeek(out var oldest) && IsOverdue(oldest.Request))
            _requests.Reader.TryRead(out _);

        _requests.Writer.TryWrite((request, peer));
    }

    /// <summary>Takes the answers so far. The next one wakes the peer's actor again.</summary>
    public void TakeAnswers(Action<Validated> take)
    {
        Interlocked.Exchange(ref _isPeerWoken, false);
        for (var left = _answers.Count; left > 0 && _answers.TryDequeue(out var answer); left--)
            take(answer);
    }

    private bool IsOverdue(ValidationWanted request) => request.Deadline < _clock.Now;

    private async Task RunAsync(CancellationToken stopped)
    {
        await foreach (var (request, peer) in _requests.Reader.ReadAllAsync(stopped).ConfigureAwait(false))
        {
            if (!IsOverdue(request))
                _ = AnswerAsync(request, peer);
        }
    }

    private async Task AnswerAsync(ValidationWanted request, IActorRef peer)
    {
        var stop = new CancellationTokenSource();
        var calls = Array.ConvertAll(request.Messages, message => _validator.JudgeAsync(message, stop));
        var verdicts = new MessageVerdict?[calls.Length];
        for (var i = 0; i < calls.Length; i++)
            verdicts[i] = await calls[i].ConfigureAwait(false);

        // A busy peer takes many answers in one turn.
        _answers.Enqueue(new Validated(request, verdicts));
        if (!Interlocked.Exchange(ref _isPeerWoken, true))
            peer.Tell(WakeUp, ActorRefs.NoSender);
    }

    /// <summary>Asks the peer's actor to call <see cref="TakeAnswers"/>.</summary>
    internal sealed class AnswersAvailable : IInternalMessage
    {
        public static readonly AnswersAvailable Instance = new();
    }
}
