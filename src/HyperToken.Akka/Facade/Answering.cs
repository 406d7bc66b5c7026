using System.Runtime.Serialization;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Serialization;

namespace HyperToken.Facade;

/// <summary>Registers the application's typed handlers of requests.</summary>
/// <param name="peer">The peer that answers.</param>
/// <param name="channel">The channel whose requests they handle, or null for those outside channels.</param>
internal sealed class Answering(HyperTokenPeer peer, ChannelSeat? channel)
{
    private readonly Payloads _payloads = Payloads.For((peer ?? throw new ArgumentNullException(nameof(peer))).Extension.System);

    public IDisposable Add<TRequest, TAnswer>(string type, Func<TRequest, PeerId, CancellationToken, Task<TAnswer>> handler)
        where TAnswer : notnull
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Register<TRequest>(
            type, async (request, stop) => await handler(request.Message, AskerOf(request), stop).ConfigureAwait(false));
    }

    public IDisposable Add<TRequest, TAnswer>(string type, Func<TRequest, PeerId, TAnswer> handler)
        where TAnswer : notnull
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Register<TRequest>(type, (request, _) => Task.FromResult<object>(handler(request.Message, AskerOf(request))));
    }

    public IDisposable Add<TRequest>(string type, IActorRef actor)
    {
        ArgumentNullException.ThrowIfNull(actor);
        var registration = Register<TRequest>(type, async (request, stop) =>
        {
            var reply = await actor.Ask<object>(request, Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
            return reply is Status.Failure failure ? throw failure.Cause : reply;
        });
        ActorEnd.DisposeWith(actor, registration, registration.Ended);
        return registration;
    }

    /// <summary>A page gets an id of its own. With that of its relay, it could pass for the application there.</summary>
    private static PeerId AskerOf<TRequest>(Received<TRequest> request) => request.Body.ClientId is { } page
        ? new PeerId(SHA256.HashData([.. "hypertoken page v1\0"u8, .. request.From.ToByteArray(), .. Encoding.UTF8.GetBytes(page)]))
        : request.From;

    private RequestHandlers.Registration Register<TRequest>(string type, Func<Received<TRequest>, CancellationToken, Task<object>> handler)
    {
        ArgumentNullException.ThrowIfNull(type);
        return peer.Requests.Handlers.Add(type, AnswerAsync, channel?.Id, until: channel?.Left ?? default);

        async Task<ReadOnlyMemory<byte>> AnswerAsync(EnvelopeBody request, CancellationToken stop)
        {
            // The core has asked the validator about requests outside channels.
            if (channel?.Validator is { } validator
                && (await validator.JudgeAsync(request).ConfigureAwait(false))?.Kind != VerdictKind.Accept)
                throw new RequestRejectedException();

            var answer = await handler(Read<TRequest>(request), stop).ConfigureAwait(false);
            return _payloads.Write(answer ?? throw new InvalidOperationException("A handler's answer must not be null."));
        }
    }

    /// <summary>The cause may quote the application's own exceptions, so only the log gets it.</summary>
    private Received<TRequest> Read<TRequest>(EnvelopeBody request)
    {
        try
        {
            return new Received<TRequest>(_payloads.Read<TRequest>(request.Payload, request.ClientId is not null), request);
        }
        catch (SerializationException unreadable)
        {
            peer.Subscriptions.OnUnreadable(request, unreadable);
            throw new RequestException("Its handler cannot read the request.");
        }
    }
}
