using System.Diagnostics.CodeAnalysis;
using System.Net;
using HyperToken.Overlay.Handshake;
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
    private ReachabilityCheck _check;
    private Func<IPAddress, LinkEnds> _ends = ip => new LinkEnds(ip, IsInbound: false, SeenAt: null);
    private bool _isNonceBrought = true;
    private Instant _now;
    private int _requests;

    public ReachabilityCheckTests()
    {
        _neighbours.ReadLinksFrom(_links);
        Listen(Public);
    }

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

    [Theory]
    [InlineData("198.51.100")]
    [InlineData("10.0.0")]
    public void A_minority_outside_the_office_should_not_make_a_peer_a_leaf(string outside)
    {
        Listen(Private);
        Link(20, "192.168.1", DialBackOutcome.Reached);
        Assert.Equal([OwnReachability.Dialable], RunFor(seconds: 10));

        Link(2, outside, DialBackOutcome.Unreachable);

        Assert.Equal([OwnReachability.PartlyDialable], RunFor(seconds: 3_600).Distinct());
    }

    [Fact]
    public void A_majority_outside_the_office_should_make_it_a_leaf_until_those_witnesses_have_gone()
    {
        Listen(Private);
        Link(2, "192.168.1", DialBackOutcome.Reached);
        var outside = Link(5, "198.51.100", DialBackOutcome.Unreachable);
        Assert.Equal([OwnReachability.Leaf], RunFor(seconds: 3_600).Distinct());

        foreach (var witness in outside)
        {
            _links.Remove(witness);
            _check.OnSignal(new LinkClosed(witness, Lost: false), Turn);
        }

        Assert.Equal([OwnReachability.Dialable], RunFor(seconds: 5));
    }

    [Fact]
    public void A_peer_should_not_become_a_leaf_of_neighbours_that_it_has_never_dialled()
    {
        Listen(Private);
        _ends = ip => new LinkEnds(ip, IsInbound: true, SeenAt: null);
        Link(3, "198.51.100", DialBackOutcome.Unreachable);

        Assert.Equal([OwnReachability.UndialableServer], RunFor(seconds: 3_600).Distinct());
    }

    [Fact]
    public void An_address_should_be_provisional_until_a_second_machine_has_brought_the_nonce()
    {
        ListenBehindNat();
        Link(1, "198.51.100", DialBackOutcome.Reached);
        RunFor(seconds: 60);
        Assert.Equal(new AddressFound(AddressOf(Public), IsProvisional: true), _output.Take<AddressFound>()[^1]);

        Link(1, "198.51.101", DialBackOutcome.Reached);
        RunFor(seconds: 5);

        Assert.Equal(new AddressFound(AddressOf(Public), IsProvisional: false), _output.Take<AddressFound>()[^1]);
    }

    [Fact]
    public void The_word_of_witnesses_should_confirm_no_address_without_the_nonce()
    {
        ListenBehindNat();
        _isNonceBrought = false;
        Link(5, "198.51.100", DialBackOutcome.Reached);

        RunFor(seconds: 3_600);

        Assert.Equal([AddressOf(Private)], _output.Take<AddressFound>().Select(found => found.Address).Distinct());
    }

    [Fact]
    public void An_address_that_the_operator_has_chosen_should_stay()
    {
        ListenBehindNat();
        _check = new ReachabilityCheck(new OwnAddress(AddressOf(Private), local: null), new RandomSource(1));
        Link(5, "198.51.100", DialBackOutcome.Reached);

        RunFor(seconds: 3_600);

        Assert.Equal([AddressOf(Private)], _output.Take<AddressFound>().Select(found => found.Address).Distinct());
    }

    [Fact]
    public void A_minority_that_sees_another_address_should_not_redirect_a_peer()
    {
        ListenBehindNat();
        Link(3, "198.51.100", DialBackOutcome.Reached);
        RunFor(seconds: 60);
        _output.Signals.Clear();

        _ends = ip => new LinkEnds(ip, IsInbound: false, new IPEndPoint(IPAddress.Parse("198.51.101.2"), 0));
        Link(2, "198.51.101", DialBackOutcome.Reached);
        RunFor(seconds: 3_600);

        Assert.Equal([AddressOf(Public)], _output.Take<AddressFound>().Select(found => found.Address).Distinct());
    }

    [Fact]
    public void Peers_on_the_same_machine_should_not_be_asked()
    {
        Listen("127.0.0.1");
        Link(5, "127.0.0", DialBackOutcome.Unreachable);

        Assert.Equal(Instant.Never, _check.NextDeadline);
    }

    private static string AddressOf(string host) => $"ws://{host}:4100/overlay";

    [MemberNotNull(nameof(_check))]
    private void Listen(string host)
    {
        var ip = IPAddress.Parse(host);
        _check = new ReachabilityCheck(new OwnAddress(AddressOf(host), AddressOf(host)), new RandomSource(1));
        _check.OnSignal(new MachineChanged(new Machine([(ip, new IPNetwork(ip, prefixLength: 24))])), Turn);
    }

    private void ListenBehindNat()
    {
        Listen(Private);
        _ends = ip => new LinkEnds(ip, IsInbound: false, SeenAt: new IPEndPoint(IPAddress.Parse(Public), 0));
    }

    private List<Contact> Link(int count, string subnet, DialBackOutcome? answer)
    {
        List<Contact> witnesses = [];
        for (var i = 0; i < count; i++)
        {
            var witness = new Contact(Ids.Of(1 + _answers.Count), AddressOf($"{subnet}.{2 + i}"));
            witnesses.Add(witness);
            _answers[witness.Id] = answer;
            _links[witness] = _ends(IPAddress.Parse($"{subnet}.{2 + i}"));
            _check.OnSignal(new LinkOpened(witness), Turn);
        }

        return witnesses;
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
                _requests++;
                if (_isNonceBrought && request.Nonce != 0 && _answers[witness.Id] == DialBackOutcome.Reached)
                    _check.OnSignal(new DialBackReceived(witness.Id, request.Nonce), Turn);
                if (_answers[witness.Id] is { } outcome)
                    _check.OnFrame(witness, new DialBackResultFrame(request.Request, outcome), Turn);
            }
        }

        _now = end;
        return _output.Take<ReachabilityMeasured>().ConvertAll(measured => measured.Reachability);
    }

    private sealed class Links : Dictionary<Contact, LinkEnds>, ILinkedContacts
    {
        public Contact? Find(in PeerId id)
        {
            var wanted = id;
            return Keys.FirstOrDefault(contact => contact.Id == wanted);
        }

        public LinkEnds? EndsOf(in PeerId id) => Find(id) is { } contact ? this[contact] : null;

        IEnumerator<Contact> IEnumerable<Contact>.GetEnumerator() => Keys.GetEnumerator();
    }
}
