using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Kademlia;

/// <summary>
/// Runs a lookup in a <see cref="VirtualNetwork"/> and checks its guarantees after every step. Some peers answer honestly, some late,
/// some never, some refuse and some lie.
/// </summary>
internal sealed class CheckedLookup : VirtualNetwork.IPolled
{
    private const int Peers = 120;
    private readonly VirtualNetwork _network = new();
    private readonly RandomSource _random;
    private readonly KademliaSettings _settings;
    private readonly int _width;
    private readonly Dictionary<PeerId, Manner> _manners = [];
    private readonly List<Contact> _contacts = [];
    private readonly Dictionary<PeerId, Instant> _askedAt = [];
    private readonly HashSet<PeerId> _answered = [];
    private readonly HashSet<PeerId> _failed = [];
    private readonly HashSet<PeerId> _heard = [];
    private readonly NodeLookup _lookup;
    private Instant? _gaveUpAt;

    public CheckedLookup(ulong seed, bool withLiars)
    {
        _random = new RandomSource(seed);
        _settings = new KademliaSettings(K: 1 + _random.Next(8), Alpha: 1 + _random.Next(4))
        {
            QueryTimeout = TimeSpan.FromMilliseconds(100),
            QueryGiveUp = TimeSpan.FromMilliseconds(300),
            MaxQueries = withLiars ? 20 + _random.Next(60) : 2 * Peers,
        };
        _width = 1 + _random.Next(_settings.K);
        Self = PeerId.Random(_random);
        Target = _random.Next(4) == 0 ? Self : PeerId.Random(_random);
        for (var i = 0; i < Peers; i++)
        {
            var contact = new Contact(PeerId.Random(_random), mode: _random.Next(10) == 0 ? ContactMode.Leaf : ContactMode.Server);
            _contacts.Add(contact);
            _manners[contact.Id] = (Manner)_random.Next(withLiars ? 6 : 5);
        }

        var seeds = Sample(1 + _random.Next(5)).Append(new Contact(Self)).ToList();
        Hear(seeds);
        _lookup = new NodeLookup(Self, Target, _width, _settings.Alpha, _settings, seeds);
        _network.Polled.Add(this);
    }

    /// <summary>How a peer answers. Late answers arrive after the time-out but before the query is given up.</summary>
    private enum Manner
    {
        Prompt,
        PromptToo,
        Late,
        Silent,
        Refusing,
        Lying,
    }

    public PeerId Self { get; }

    public PeerId Target { get; }

    public Instant NextDeadline => _lookup.NextDeadline;

    private Instant Now => _network.Now;

    public void Run()
    {
        Ask();
        for (var steps = 0; !_lookup.IsComplete; steps++)
        {
            Assert.True(steps < 10_000, "The lookup does not end.");
            if (_random.Next(5) == 0)
                Disturb();

            Assert.True(_network.TryStep(Now + _settings.QueryGiveUp), "The lookup waits without a deadline.");
            Ask();
        }

        AssertResult();
    }

    public void Advance()
    {
        Assert.True(_gaveUpAt != Now, "A deadline that has been met comes again.");
        var givenUp = new List<Contact>();
        _lookup.Advance(Now, givenUp);
        foreach (var contact in givenUp)
        {
            Assert.True(_failed.Add(contact.Id));
            _gaveUpAt = Now;
        }
    }

    private void Ask()
    {
        while (_lookup.TryNext(Now, out var contact))
        {
            Assert.NotEqual(Self, contact.Id);
            Assert.NotEqual(ContactMode.Leaf, contact.Mode);
            Assert.Contains(contact.Id, _heard);
            Assert.True(_askedAt.TryAdd(contact.Id, Now), "Nobody is asked twice.");
            Assert.True(InFlight() <= _settings.Alpha, "More than alpha queries are in flight.");
            Reply(contact);
        }

        Assert.True(_lookup.Queries <= _settings.MaxQueries);
        Assert.Equal(_askedAt.Count, _lookup.Queries);
        Assert.True(_lookup.CandidateCount <= _settings.MaxCandidates + _settings.MaxQueries);
        Assert.Equal(_failed.Count, _lookup.Failures);
    }

    /// <summary>Returns the number of queries that were not answered, have not failed and are within their time-out.</summary>
    private int InFlight() => _askedAt.Count(query =>
        !_answered.Contains(query.Key) && !_failed.Contains(query.Key) && query.Value + _settings.QueryTimeout > Now);

    private void Reply(Contact contact)
    {
        var (refuses, millis) = _manners.GetValueOrDefault(contact.Id, Manner.Silent) switch
        {
            Manner.Late => (false, 100 + _random.Next(200)),
            Manner.Silent => (false, -1),
            Manner.Refusing => (true, 1 + _random.Next(99)),
            _ => (false, 1 + _random.Next(99)),
        };
        if (millis >= 0)
            _network.After(TimeSpan.FromMilliseconds(millis), () => DeliverReply(contact, refuses));
    }

    private void DeliverReply(Contact from, bool refuses)
    {
        if (refuses)
        {
            Assert.True(_lookup.Failed(from.Id));
            Assert.True(_failed.Add(from.Id));
            return;
        }

        var contacts = Answer(from);
        Assert.Equal(Now - _askedAt[from.Id], _lookup.Answered(from.Id, contacts, Now));
        _answered.Add(from.Id);
        Hear(contacts.Take(_settings.ResponseSizeFor(_width)));
    }

    /// <summary>
    /// Delivers answers and failures from strangers, from contacts that were not queried yet, and from those that have answered
    /// already.
    /// </summary>
    private void Disturb()
    {
        var contact = Sample(1)[0];
        if (_askedAt.ContainsKey(contact.Id) && !_answered.Contains(contact.Id) && !_failed.Contains(contact.Id))
            return;

        Assert.Null(_lookup.Answered(contact.Id, Sample(3), Now));
        Assert.False(_lookup.Failed(contact.Id));
    }

    /// <summary>
    /// Honest peers name the closest contacts they know and a few others. Liars invent peers that are ever closer to the
    /// target.
    /// </summary>
    private List<Contact> Answer(Contact from)
    {
        if (_manners[from.Id] == Manner.Lying)
        {
            return Enumerable.Range(0, 1 + _random.Next(2 * _settings.AnswerSize))
                .Select(_ => new Contact(Distance.InBucket(_random.Next(250), 0, 0, _random).From(Target)))
                .ToList();
        }

        var known = Sample(40).Append(new Contact(Self)).Append(from).OrderBy(contact => Target.DistanceTo(contact.Id));
        return [.. known.Take(_random.Next(_settings.AnswerSize + 3)), .. Sample(2)];
    }

    private void Hear(IEnumerable<Contact> contacts) =>
        _heard.UnionWith(contacts.Where(contact => contact.Id != Self && contact.Mode == ContactMode.Server).Select(contact => contact.Id));

    private List<Contact> Sample(int count) => Enumerable.Range(0, count).Select(_ => _contacts[_random.Next(Peers)]).ToList();

    /// <summary>
    /// Checks that the result consists of the closest known contacts that did not fail, and that each of them has answered.
    /// </summary>
    private void AssertResult()
    {
        var result = _lookup.Result();
        var answered = _answered.OrderBy(id => Target.DistanceTo(id)).Take(_width);
        Assert.Equal(answered, result.Closest.Select(contact => contact.Id));
        Assert.Equal(_lookup.Queries, result.Queries);
        if (result.Exhausted)
        {
            Assert.Equal(_settings.MaxQueries, result.Queries);
            return;
        }

        var closest = _heard.Except(_failed).OrderBy(id => Target.DistanceTo(id)).Take(_width);
        Assert.Equal(closest, result.Closest.Select(contact => contact.Id));
    }
}
