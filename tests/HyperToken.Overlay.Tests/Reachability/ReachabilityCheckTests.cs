using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Reachability;

public sealed class ReachabilityCheckTests
{
    private const string Public = "203.0.113.1";
    private const string Private = "192.168.1.1";

    private readonly RecordingOutput _output = new();
    private readonly Links _links = [];
    private readonly PeerNeighbours _neighbours = new(NeighbourSnapshot.Empty(Ids.Of(0), 20));
    private readonly Dictionary<PeerId, DialBackOutcome?> _answers = [];
    private ReachabilityCheck _check = CheckOf(Public);
    private Instant _now;
    private int _requests;

    public ReachabilityCheckTests() => _neighbours.ReadLinksFrom(_links);

    private Turn Turn => new(_neighbours, _now, _output);

    [Fact]
    public void A_peer_that_can_be_dialled_should_need_one_witness()
    {
        Link(10, "198.51.100", DialBackOutcome.Reached);

        Assert.Equal([OwnReachability.Dialable], RunFor(seconds: 60));
        Assert.Equal(1, _requests);
    }

    [Fact]
    public void A_peer_that_nobody_can_dial_should_become_a_leaf_until_a_witness_reaches_it()
    {
        Link(3, "198.51.100", DialBackOutcome.Unreachable);
        Assert.Equal([OwnReachability.Leaf], RunFor(seconds: 10));

        foreach (var witness in _answers.Keys)
            _answers[witness] = DialBackOutcome.Reached;

        Assert.Equal([OwnReachability.Dialable], RunFor(seconds: 15));
    }

    [Fact]
    public void A_peer_that_must_stay_a_server_should_only_be_told()
    {
        _check.MayBecomeLeaf = false;
        Link(3, "198.51.100", DialBackOutcome.Unreachable);

        Assert.Equal([OwnReachability.UndialableServer], RunFor(seconds: 10));
    }

    [Fact]
    public void Silence_and_refusals_should_prove_nothing()
    {
        Link(2, "198.51.100", answer: null);
        Link(2, "198.51.101", DialBackOutcome.Declined);

        Assert.Empty(RunFor(seconds: 3_600));
    }

    [Fact]
    public void Liars_should_be_outvoted_by_one_honest_witness()
    {
        Link(6, "198.51.100", DialBackOutcome.Unreachable);
        Link(1, "198.51.101", DialBackOutcome.Reached);

        Assert.Equal([OwnReachability.Dialable], RunFor(seconds: 36_000).Distinct());
    }

    [Fact]
    public void A_few_liars_should_decide_nothing_among_peers_of_an_earlier_release()
    {
        Link(3, "198.51.100", DialBackOutcome.Unreachable);
        Link(10, "198.51.101", answer: null, LinkAbilities.Packs);

        Assert.Empty(RunFor(seconds: 36_000));
    }

    [Theory]
    [InlineData("198.51.100")]
    [InlineData("10.0.0")]
    public void A_peer_with_a_private_address_should_believe_those_outside_its_office(string outside)
    {
        _check = CheckOf(Private);
        Link(20, "192.168.1", DialBackOutcome.Reached);
        Assert.Equal([OwnReachability.Dialable], RunFor(seconds: 10));

        Link(2, outside, DialBackOutcome.Unreachable);

        Assert.Equal([OwnReachability.Leaf], RunFor(seconds: 3_600).Distinct());
    }

    [Fact]
    public void Peers_on_the_same_machine_should_not_be_asked()
    {
        _check = CheckOf("127.0.0.1");
        Link(5, "127.0.0", DialBackOutcome.Unreachable);

        Assert.Equal(Instant.Never, _check.NextDeadline);
    }

    private static ReachabilityCheck CheckOf(string host) => new($"ws://{host}:4100/overlay", new RandomSource(1));

    private void Link(int count, string subnet, DialBackOutcome? answer, LinkAbilities abilities = LinkAbilities.All)
    {
        for (var i = 0; i < count; i++)
        {
            var witness = new Contact(Ids.Of(1 + _answers.Count), $"ws://{subnet}.{2 + i}:4100/overlay");
            _answers[witness.Id] = answer;
            _links[witness] = abilities;
            _check.OnSignal(new LinkOpened(witness), Turn);
        }
    }

    private List<OwnReachability> RunFor(int seconds)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        while (_check.NextDeadline <= end)
        {
            _now = _check.NextDeadline;
            _check.Advance(Turn);
            foreach (var (witness, request) in _output.TakeSent<DialBackFrame>())
            {
                Assert.True(_links[witness].HasFlag(LinkAbilities.DialBack), "An earlier release would close the link.");
                _requests++;
                if (_answers[witness.Id] is { } outcome)
                    _check.OnFrame(witness, new DialBackResultFrame(request.Request, outcome), Turn);
            }
        }

        _now = end;
        return _output.Take<ReachabilityMeasured>().ConvertAll(measured => measured.Reachability);
    }

    private sealed class Links : Dictionary<Contact, LinkAbilities>, ILinkedContacts
    {
        public Contact? Find(in PeerId id)
        {
            var wanted = id;
            return Keys.FirstOrDefault(contact => contact.Id == wanted);
        }

        public LinkAbilities AbilitiesOf(in PeerId id) => Find(id) is { } contact ? this[contact] : LinkAbilities.None;

        IEnumerator<Contact> IEnumerable<Contact>.GetEnumerator() => Keys.GetEnumerator();
    }
}
