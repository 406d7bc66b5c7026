using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Makes and finds claims for clients, and reports contradicting claims to the clients that have subscribed. Clients sign their claims
/// themselves, so the relay can neither change them nor claim in a client's name.
/// </summary>
/// <param name="clients">The relay's clients.</param>
/// <param name="secrets">Returns 64 random bits.</param>
/// <param name="counters">Counts the requests.</param>
internal sealed class ClaimRequests(ClientList clients, Func<ulong> secrets, RelayCounters counters)
{
    /// <summary>The limit for all clients together: half of the claim requests that a peer runs at once.</summary>
    /// <remarks>The other half is left for the application that hosts the peer.</remarks>
    public const int MaxRunning = 32;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ulong, Request> _running = [];

    // Start at a random number, so that responses from before a crash match no new request.
    private ulong _lastNumber = secrets();

    /// <summary>Handles a claim request.</summary>
    /// <returns>False if the message is not a claim request, or the client does not support claims.</returns>
    public bool TryHandle(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        if (!client.SupportsClaims || message.Type is not ("relay:claim" or "relay:find" or "relay:contradictions"))
            return false;

        if (ClaimMessage.ReadRequestNumber(message) is { } number)
        {
            Handle(new Request(client, message.Type, number), message, turn);
        }
        else
        {
            counters.Unreadable++;
            client.Send(
                ServerNotices.Error($"A message '{message.Type}' needs the number of a request, and has at most 8,192 bytes."),
                Urgency.Certain);
        }

        return true;
    }

    /// <summary>Sends the keepers' result to the client.</summary>
    public void OnResult(ulong number, ClaimResult result)
    {
        if (Finish(number) is { } request)
            request.Respond(ClaimMessage.Response(request.Type, request.Number, result));
    }

    /// <summary>Tells a client that its request has failed.</summary>
    public void OnFailure(ulong number, string reason)
    {
        if (Finish(number) is { } request)
            request.Respond(ClaimMessage.Failure(request.Type, request.Number, reason));
    }

    /// <summary>Tells a client to repeat its request, because the peer has too many other calls.</summary>
    public void OnBusy(ulong number)
    {
        if (Finish(number) is { } request)
            Defer(request);
    }

    /// <summary>Notifies the subscribed clients of two claims that contradict each other.</summary>
    public void ReportConflict(Claim first, Claim second)
    {
        ServerMessage? notice = null;
        foreach (var client in clients.All.Where(client => client.ClaimState?.WantsContradictions == true))
        {
            notice ??= ClaimMessage.Contradiction(first, second);
            client.Send(notice, Urgency.Certain);
        }
    }

    private void Handle(Request request, ClientMessage message, RelayTurn turn)
    {
        // A visitor could read the peers' claims, and block their keys by contradicting them.
        if (request.Client.Traits.IsVisitor)
        {
            counters.Withheld++;
            request.Respond(ClaimMessage.Failure(request.Type, request.Number, Visitors.Rule));
            return;
        }

        var state = request.Client.ClaimState ??= new ClientClaimState();
        if (request.Type == "relay:contradictions")
        {
            state.WantsContradictions = true;
            request.Respond(ClaimMessage.Response(request.Type, request.Number));
            return;
        }

        counters.ClaimRequests++;
        if (_running.Count >= MaxRunning || !state.Admit(turn.Now))
        {
            Defer(request);
            return;
        }

        var claim = request.Type == "relay:claim" ? ClaimMessage.ReadClaim(message) : null;
        var key = request.Type == "relay:claim" ? claim?.Key : ClaimMessage.ReadKey(message);
        if (key is null)
            RejectInvalid(request, "A field is missing or wrong.");
        else if (claim?.Verify() == false)
            RejectInvalid(request, "The signature does not match the claim.");
        else
            Start(request, key.Value, claim, turn.Output);
    }

    private void Start(Request request, PeerId key, Claim? claim, IRelayOutput output)
    {
        _running.Add(++_lastNumber, request);
        request.Client.ClaimState!.Running++;
        if (!output.TryAskKeepers(_lastNumber, key, claim))
            OnFailure(_lastNumber, "This relay knows no claims.");
    }

    private void Defer(Request request)
    {
        counters.ClaimRequestsRefused++;
        request.Respond(ClaimMessage.Failure(request.Type, request.Number, "There are too many requests.", RetryAfter));
    }

    private void RejectInvalid(Request request, string reason)
    {
        counters.Unreadable++;
        request.Respond(ClaimMessage.Failure(request.Type, request.Number, reason));
    }

    private Request? Finish(ulong number)
    {
        if (!_running.Remove(number, out var request))
            return null;

        request.Client.ClaimState!.Running--;
        return request;
    }

    /// <param name="Client">The requesting client.</param>
    /// <param name="Type">The type of the request and of its response.</param>
    /// <param name="Number">The number that the client has given it.</param>
    private sealed record Request(RelayClient Client, string Type, double Number)
    {
        public void Respond(ServerMessage response) => Client.Send(response, Urgency.Certain);
    }
}

/// <summary>One client's subscription and rate limit. The limit keeps one client from starving the others.</summary>
internal sealed class ClientClaimState
{
    /// <summary>The maximum number of requests that one client can have in flight.</summary>
    public const int MaxRunning = 8;

    /// <summary>
    /// The number of requests that one client may make in a burst. After that, one is admitted per <see cref="RefillInterval"/>.
    /// </summary>
    public const int Burst = 50;

    public static readonly TimeSpan RefillInterval = TimeSpan.FromMilliseconds(200);

    private TokenBucket _requests = new(Burst, RefillInterval);

    /// <summary>Whether the client has subscribed to contradictions.</summary>
    public bool WantsContradictions { get; set; }

    /// <summary>The number of requests in flight.</summary>
    public int Running { get; set; }

    /// <summary>Charges a request to the client's rate limit. Returns false, and charges nothing, if a limit is reached.</summary>
    public bool Admit(Instant now) => Running < MaxRunning && _requests.TryTake(now);
}
