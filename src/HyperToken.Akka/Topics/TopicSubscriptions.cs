using Akka.Actor;
using HyperToken.Metrics;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>The actors that listen on this node. It tells them their objects, and the router how many they are. Only the topics' actor uses it.</summary>
internal sealed class TopicSubscriptions(TopicRouter router, TopicReader reader, PeerId self)
{
    private readonly Dictionary<Registration, Audience> _audiences = [];
    private readonly Dictionary<IActorRef, HashSet<Registration>> _byActor = [];
    private readonly List<Registration> _patterns = [];
    private readonly HashSet<IActorRef> _found = [];
    private ulong _lastMember;
    private int _atOnce;

    /// <summary>Every actor once.</summary>
    public IEnumerable<IActorRef> Actors => _byActor.Keys;

    /// <summary>Whether anybody wants objects without waiting for earlier ones.</summary>
    public bool IsWantedAtOnce => _atOnce > 0;

    /// <summary>Every member of a group.</summary>
    public IEnumerable<(Registration Member, IActorRef Actor)> Members =>
        _audiences.Where(each => each.Key.Kind == RegistrationKind.Member).Select(each => (each.Key, each.Value.Actors.GetAt(0).Key));

    public IActorRef? MemberOf(SubscriptionKey group) => Members.FirstOrDefault(each => (each.Member.Name, each.Member.Label) == (group.Topic, group.Name)).Actor;

    /// <summary>Adds an actor, or changes when it gets objects.</summary>
    public void Add(Registration wanted, IActorRef actor, TopicDelivery delivery)
    {
        var registration = Find(wanted, actor) ?? (wanted.Kind == RegistrationKind.Member ? wanted with { Member = ++_lastMember } : wanted);
        if (!_audiences.TryGetValue(registration, out var audience))
        {
            _audiences.Add(registration, audience = new Audience());
            if (registration.Kind == RegistrationKind.Pattern)
                _patterns.Add(registration);
        }

        _atOnce += (delivery == TopicDelivery.AtOnce ? 1 : 0) - (audience.Actors.GetValueOrDefault(actor) == TopicDelivery.AtOnce ? 1 : 0);
        audience.Actors[actor] = delivery;
        (_byActor.GetValueOrDefault(actor) ?? (_byActor[actor] = [])).Add(registration);
        router.Register(registration, audience.Actors.Count);
    }

    /// <summary>Removes an actor. Returns its registration, or null if it had none.</summary>
    public Registration? Remove(Registration wanted, IActorRef actor)
    {
        if (Find(wanted, actor) is not { } registration)
            return null;

        var actors = _audiences[registration].Actors;
        actors.Remove(actor, out var delivery);
        _atOnce -= delivery == TopicDelivery.AtOnce ? 1 : 0;
        if (_byActor[actor].Remove(registration) && _byActor[actor].Count == 0)
            _byActor.Remove(actor);
        if (actors.Count == 0 && _audiences.Remove(registration) && registration.Kind == RegistrationKind.Pattern)
            _patterns.Remove(registration);

        router.Register(registration, actors.Count);
        return registration;
    }

    /// <summary>Removes an actor that has stopped. Other members get what it has not confirmed.</summary>
    public void Remove(IActorRef actor)
    {
        foreach (var registration in _byActor.GetValueOrDefault(actor)?.ToArray() ?? [])
        {
            Remove(registration, actor);
            if (registration.Kind == RegistrationKind.Member)
                router.Members.OnStopped(registration);
        }
    }

    /// <summary>Hands an object from another node to the subscribers of its topic: those that want it in a certain way, or all.</summary>
    public void Deliver(TopicMessage message, TopicDelivery? delivery)
    {
        if (!Find(message.Topic, delivery) || reader.Read(message) is not var (content, sender))
            return;

        using var span = MessageTraces.StartReceive(message, self);
        TellFound(content, sender);
    }

    public void Deliver(TopicMessage message, Registration to, bool isForAll)
    {
        using var span = MessageTraces.StartReceive(message, self);
        if (_audiences.ContainsKey(to) && reader.Read(message) is var (content, sender))
            Tell(to, content, sender, isForAll);
    }

    /// <summary>An object that this node cannot read is a gap. It would hold up the whole group otherwise.</summary>
    public void Deliver(TopicMessage message, Registration member, bool mayBeRepeated, Action confirm)
    {
        using var span = MessageTraces.StartReceive(message, self);
        if (reader.Read(message) is var (content, sender))
        {
            Tell(member, Confirmable.Of(content, mayBeRepeated, confirm), sender, isForAll: true);
            return;
        }

        Tell(member, new SubscriptionGap(member.Name, member.Label, Publisher: null, Count: 1) { IsUnreadable = true }, ActorRefs.NoSender, isForAll: true);
        confirm();
    }

    /// <summary>Tells the subscribers of a topic an object. Returns false if there are none.</summary>
    public bool Tell(string topic, object content, IActorRef? sender, TopicDelivery? delivery)
    {
        var isWanted = Find(topic, delivery);
        TellFound(content, sender);
        return isWanted;
    }

    /// <summary>Tells all actors under a registration an object, or each in turn. Returns false if there are none.</summary>
    public bool Tell(Registration to, object content, IActorRef? sender, bool isForAll)
    {
        if (!_audiences.TryGetValue(to, out var audience))
            return false;

        for (var left = isForAll ? audience.Actors.Count : 1; left > 0; left--)
            audience.Next().Tell(content, sender);

        return true;
    }

    /// <summary>Callers do not know the number that a member of a group has.</summary>
    private Registration? Find(Registration wanted, IActorRef actor) => _byActor.GetValueOrDefault(actor) switch
    {
        { } own when own.Contains(wanted) => wanted,
        { } own when wanted.Kind == RegistrationKind.Member => own.Where(each => each with { Member = 0 } == wanted).Cast<Registration?>().FirstOrDefault(),
        _ => null,
    };

    /// <summary>Collects the subscribers of a topic, each once however many of its patterns match.</summary>
    private bool Find(string topic, TopicDelivery? delivery)
    {
        _found.Clear();
        Collect(new Registration(RegistrationKind.Topic, topic));
        foreach (var pattern in _patterns)
        {
            if (pattern.Covers(topic))
                Collect(pattern);
        }

        return _found.Count > 0;

        void Collect(Registration registration)
        {
            if (!_audiences.TryGetValue(registration, out var audience))
                return;

            // A subscription to the topic itself decides how the actor gets it.
            var direct = registration.Kind == RegistrationKind.Pattern ? _audiences.GetValueOrDefault(new Registration(RegistrationKind.Topic, topic)) : null;
            foreach (var (actor, wanted) in audience.Actors)
            {
                if (wanted == (delivery ?? wanted) && direct?.Actors.ContainsKey(actor) != true)
                    _found.Add(actor);
            }
        }
    }

    private void TellFound(object content, IActorRef? sender)
    {
        foreach (var actor in _found)
            actor.Tell(content, sender);
    }

    /// <summary>The actors under one registration.</summary>
    private sealed class Audience
    {
        private int _turn;

        public OrderedDictionary<IActorRef, TopicDelivery> Actors { get; } = [];

        public IActorRef Next() => Actors.GetAt(_turn = (_turn + 1) % Actors.Count).Key;
    }
}
