using Akka.Actor;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>The actors that run the lookups of one peer.</summary>
internal sealed class LookupActors
{
    private readonly Dictionary<uint, (IActorRef Actor, LookupRequested Request)> _running = [];

    public int Count => _running.Count;

    public void Add(LookupRequested request, IActorRef actor) => _running.Add(request.Number, (actor, request));

    public void Remove(uint number) => _running.Remove(number);

    /// <summary>Whether this actor runs the lookup with this number.</summary>
    public bool IsRunBy(uint number, IActorRef actor) => _running.TryGetValue(number, out var lookup) && lookup.Actor.Equals(actor);

    /// <summary>Returns the result of a lookup whose actor has stopped without one, or null if the actor ran none.</summary>
    public LookupCompleted? ResultOfCrashed(IActorRef stopped)
    {
        foreach (var (number, lookup) in _running)
        {
            if (lookup.Actor.Equals(stopped))
                return new LookupCompleted(number, lookup.Request.Purpose, LookupResult.Crashed(lookup.Request.Target));
        }

        return null;
    }

    /// <summary>
    /// Forwards a response to its lookup, and any other signal to all lookups. Returns false if the response's lookup has ended.
    /// </summary>
    public bool TryTell(PeerSignal signal)
    {
        if (signal is not QueryAnswered answer)
        {
            foreach (var lookup in _running.Values)
                lookup.Actor.Tell(new SignalMessage(signal));

            return true;
        }

        if (!_running.TryGetValue(LookupComponent.NumberOf(answer.Request), out var asked))
            return false;

        asked.Actor.Tell(new SignalMessage(signal));
        return true;
    }
}
