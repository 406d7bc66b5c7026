using System.Globalization;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Requests;

/// <summary>Records the requests of a simulation that has one worker. The type of a request is its number.</summary>
internal sealed class RequestLog
{
    private readonly Dictionary<MessageId, SimulatedRequest> _byId = [];

    public List<SimulatedRequest> All { get; } = [];

    /// <summary>The number of frames that showed a request or a response to another peer than its target.</summary>
    public int Exposed { get; private set; }

    /// <summary>The number of frames with a sealed message.</summary>
    public int Sealed { get; private set; }

    public void Ask(LocalPeer peer, SimulatedRequest request, PeerId target, Instant now)
    {
        request.AskedAt = now;
        var type = request.Number.ToString(CultureInfo.InvariantCulture);
        var requests = peer.Peer.Features.Requests;
        peer.Run(turn => _byId.Add(requests.Ask(target, type, request.Payload, SimulatedRequest.Timeout, turn), request), now);
    }

    /// <summary>Records the call of a handler, and returns its request.</summary>
    public SimulatedRequest OnReceived(EnvelopeBody message, Instant upSince)
    {
        var request = All[int.Parse(message.Type, CultureInfo.InvariantCulture)];
        request.HandledBy.Add(upSince);
        request.ArrivedChanged |= !message.Payload.Span.SequenceEqual(request.Payload);
        return request;
    }

    public void OnCompleted(RequestCompleted completed, Instant now) => _byId[completed.Id].Ends.Add((completed, now));

    public void OnSent(Contact to, RouteFrame frame)
    {
        frame.Envelope.TryOpen(out var message);
        if (DirectPrivacy.IsSealed(message!))
            Sealed++;
        else if (to.Id != frame.Target && !DirectPrivacy.IsKeyMessage(message!))
            Exposed++;
    }
}
