using System.Text;
using System.Text.Json;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay has one seat in a channel for all its pages.</summary>
public sealed class PageChannelTests
{
    private static readonly PeerId Laptop = PeerId.Derive(5, 0);

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxChannelsPerClient = 2 });
    private readonly RelayMachine _relay;

    public PageChannelTests() => _relay = _network.Start(0);

    private RecordedChannels Peer => _relay.ChannelRequests;

    [Fact]
    public void Only_the_pages_in_a_channel_get_its_broadcasts_and_its_losses()
    {
        var (sender, player, other, original) = (Join("poker"), Join("poker"), Join("chess"), _relay.Connect());
        original.Take();

        Send(sender, "broadcast", "poker", """ "message":{"type":"move","payload":[1],"base64":"forged"} """);
        Assert.Empty(TakeFrom(player));
        ConfirmBroadcast();
        Receive("poker", sequence: 1, "hi");
        Report(new ChannelReport.Missed(Peer.Seats["poker"], Laptop, Count: 3));

        var notices = TakeFrom(player);
        Assert.Equal([sender.Id, $"{Laptop}", $"{Laptop}"], FieldOf(notices, "from"));
        Assert.Equal(["""{"type":"move","payload":[1]}""", """{"type":"move","base64":"aGk="}""", ""], FieldOf(notices, "message"));
        Assert.Equal("3", FieldOf(notices, "count")[2]);
        Assert.Equal(["relay:channel-response", "relay:channel-message", "relay:channel-missed"], FieldOf(TakeFrom(sender), "type"));
        Assert.Empty(TakeFrom(other));
        Assert.Empty(original.Take());
    }

    [Fact]
    public void The_relay_leaves_when_its_last_page_has_and_the_peer_has_taken_that_page_s_last_broadcast()
    {
        var (first, last) = (Join("poker"), Join("poker"));
        Send(first, "leave", "poker");
        Send(last, "broadcast", "poker", """ "message":{"type":"bye"} """);
        last.Disconnect();
        _network.RunFor(TimeSpan.FromSeconds(1));
        Assert.Single(Peer.Seats);

        ConfirmBroadcast();
        _network.RunFor(TimeSpan.FromSeconds(1));

        Assert.Empty(Peer.Seats);
        Assert.Empty(TakeFrom(first));
    }

    [Fact]
    public void A_channel_whose_page_has_gone_is_left_when_its_join_has_ended()
    {
        var page = _relay.ConnectModule();
        Send(page, "join", "poker");
        page.Disconnect();
        _network.RunFor(TimeSpan.FromSeconds(1));

        Report(new ChannelReport.Joined(Peer.Seats["poker"]));
        _network.RunFor(TimeSpan.FromSeconds(1));

        Assert.Empty(Peer.Seats);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_resumed_session_is_in_no_channel(bool isLossNoticed)
    {
        var page = Join("poker", _relay.ConnectModule("a-secret-session"));
        if (isLossNoticed)
            page.Lose();

        var resumed = _relay.ConnectModule("a-secret-session");
        Receive("poker", sequence: 1, "hi");

        Assert.Equal(page.Id, resumed.Id);
        Assert.Empty(TakeFrom(resumed));
    }

    [Fact]
    public void A_peer_s_broadcasts_arrive_in_order_and_wait_only_a_while_for_a_missing_one()
    {
        var page = Join("poker");

        foreach (var sequence in (ulong[])[1, 3, 2, 5])
            Receive("poker", sequence, "hi");

        Assert.Equal(["1", "2", "3"], FieldOf(TakeFrom(page), "number"));
        _network.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal(["5"], FieldOf(TakeFrom(page), "number"));
    }

    [Fact]
    public void A_peer_cannot_pose_as_another_relay_s_page_or_hide_a_type_from_validators()
    {
        var page = Join("poker");
        var ownPage = ClientId.Create(Laptop, 1);

        Receive("poker", 1, """{"type":"move"}""", clientId: page.Id);
        Receive("poker", 2, """{"type":"win"}""", ownPage);
        Receive("poker", 3, "{nonsense", ownPage);
        Receive("poker", 4, """{"type":"move"}""", ownPage);

        Assert.Equal(["4"], FieldOf(TakeFrom(page), "number"));
        Assert.Equal(3, _relay.Component.Counters.Refused);
    }

    [Theory]
    [InlineData("join", "", """ "x":1 """)]
    [InlineData("broadcast", "chess", """ "message":{"type":"move"} """)]
    [InlineData("broadcast", "poker", """ "message":7 """)]
    [InlineData("broadcast", "poker", """ "message":{"type":"hypertoken:relay"} """)]
    [InlineData("ask", "poker", """ "message":{"type":7} """)]
    public void An_invalid_request_is_refused(string kind, string name, string fields)
    {
        var page = Join("poker");

        Send(page, kind, name, fields);

        Assert.Equal(["invalid"], FieldOf(TakeFrom(page), "code"));
        Assert.Equal((1, 0, 0), (Peer.Seats.Count, Peer.Published.Count, Peer.Asked.Count));
    }

    [Fact]
    public void A_page_beyond_its_limit_is_refused_until_it_leaves_a_channel()
    {
        var page = Join("two", Join("one"));

        Send(page, "join", "three");
        Assert.Contains("max-channels-per-client", Assert.Single(TakeFrom(page)), StringComparison.Ordinal);

        Send(page, "leave", "one");
        Join("three", page);
    }

    [Fact]
    public void A_page_cannot_make_its_relay_join_at_any_rate()
    {
        var page = _relay.ConnectModule();

        for (var table = 0; table < 5; table++)
        {
            Send(page, "join", $"table {table}");
            Send(page, "leave", $"table {table}");
        }

        Assert.Equal(["busy"], FieldOf(TakeFrom(page), "code"));
        _network.RunFor(ClientChannels.JoinInterval);
        Join("table 4", page);
    }

    [Fact]
    public void A_failed_join_refuses_all_pages_that_wait_and_may_be_tried_again()
    {
        FakeClient[] pages = [_relay.ConnectModule(), _relay.ConnectModule()];
        Array.ForEach(pages, page => Send(page, "join", "poker"));

        Report(new ChannelReport.JoinFailed(Peer.Seats["poker"], new ChannelError(ChannelErrorCode.Limit, "Full.")));

        Assert.All(pages, page => Assert.Equal(["limit"], FieldOf(TakeFrom(page), "code")));
        Join("poker", pages[0]);
    }

    [Fact]
    public void A_page_has_a_limited_number_of_requests_in_flight_for_a_limited_time()
    {
        var page = Join("poker");
        for (var i = 0; i <= ClientChannels.MaxAsks; i++)
            Ask();

        Assert.Equal(["busy"], FieldOf(TakeFrom(page), "code"));
        Report(new ChannelReport.Answered(Peer.Asked[0].Call, "hi"u8.ToArray()));
        Ask();

        Assert.Equal(["aGk="], FieldOf(TakeFrom(page), "base64"));
        Assert.Equal(Enumerable.Repeat(ChannelRequest.MaxTimeout, ClientChannels.MaxAsks + 1), Peer.Asked.Select(ask => ask.Timeout));

        void Ask() => Send(page, "ask", "poker", """ "timeout":1e300,"message":{"type":"state"} """);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, EvictionReason.RightsChanged)]
    internal void A_new_token_must_grant_the_same_rights_in_the_page_s_channels(bool mayPublish, EvictionReason? eviction)
    {
        var page = _relay.ConnectModule();
        var permit = new RoomPermit("poker", MayEnter: true, MayPublish: true, MayWrite: false);
        _ = ClientMessage.TryRead("""{"type":"relay:channel-join","channel":"poker"}"""u8.ToArray(), out var join);
        _ = ClientMessage.TryRead("""{"type":"relay:token"}"""u8.ToArray(), out var token);
        var renewal = new TokenRenewal(_relay.Now + TimeSpan.FromHours(1), Lobby: null, Room: null)
        {
            Channels = new Dictionary<string, RoomPermit> { ["poker"] = permit with { MayPublish = mayPublish } },
        };

        _relay.Component.Receive(page.Client, join!.With(permit), _relay.Now, _relay);
        _relay.Component.Receive(page.Client, token!.With(renewal), _relay.Now, _relay);

        Assert.Equal(eviction, page.Eviction);
    }

    [Fact]
    public void A_sender_that_has_joined_again_keeps_its_order_and_a_skipped_number_holds_nothing_up()
    {
        var page = Join("poker");
        var move = new EnvelopeBody(Laptop, Incarnation: 9, Sequence: 1, 0, "first stay", default);
        var again = move with { Incarnation = 5 };
        EnvelopeBody[] arrivals =
        [
            move,
            again with { Type = "a" },
            again with { Sequence = 4, Type = "c" },
            again with { Sequence = 3, Type = InternalMessageTypes.Status },
            again with { Sequence = 2, Type = "b" },
        ];

        Array.ForEach(arrivals, body => Report(new ChannelReport.Received(Peer.Seats["poker"], body)));

        Assert.Equal(["first stay", "a", "b", "c"], FieldOf(FieldOf(TakeFrom(page), "message"), "type"));
    }

    [Fact]
    public void A_full_channel_refuses_broadcasts_and_the_others_go_on()
    {
        var (player, other) = (Join("poker"), Join("chess"));
        for (var i = 0; i <= ChannelRequests.MaxUnpublished; i++)
            Send(player, "broadcast", "poker", """ "message":{"type":"move"} """);

        Send(other, "broadcast", "chess", """ "message":{"type":"move"} """);

        Assert.Equal(["busy"], FieldOf(TakeFrom(player), "code"));
        Assert.Equal((ChannelRequests.MaxUnpublished + 1, other.Id), (Peer.Published.Count, Peer.Published[^1].ClientId));
    }

    [Fact]
    public void Long_requests_are_limited_by_their_bytes()
    {
        var page = Join("poker");
        var request = $$""" "message":{"type":"state","payload":"{{new string('a', ChannelRequests.MaxBytesOfOne / 2)}}"} """;

        Send(page, "ask", "poker", request);
        Send(page, "ask", "poker", request);
        Report(new ChannelReport.Answered(Assert.Single(Peer.Asked).Call, default));
        Send(page, "ask", "poker", request);

        Assert.Equal(["busy", ""], FieldOf(TakeFrom(page), "code"));
        Assert.Equal(2, Peer.Asked.Count);
    }

    [Fact]
    public void For_an_original_client_the_requests_are_ordinary_broadcasts()
    {
        var (original, other) = (_relay.Connect(), _relay.Connect());

        Send(original, "join", "poker");

        Assert.Equal([original.Id], FieldOf(TakeFrom(other), "fromPeerId"));
        Assert.Empty(Peer.Seats);
    }

    private static void Send(FakeClient page, string kind, string name, string fields = """ "x":1 """) =>
        page.SendToRelay($$"""{"type":"relay:channel-{{kind}}","call":1,"channel":"{{name}}",{{fields}}}""");

    private static string[] TakeFrom(FakeClient page) =>
        [.. page.Take().Where(message => message.Contains("relay:channel-", StringComparison.Ordinal))];

    private static string[] FieldOf(string[] messages, string name) =>
        [.. messages.Select(message => JsonElement.Parse(message).TryGetProperty(name, out var value) ? $"{value}" : "")];

    private FakeClient Join(string name, FakeClient? page = null)
    {
        page ??= _relay.ConnectModule();
        var isFirst = !Peer.Seats.ContainsKey(name);
        Send(page, "join", name);
        if (isFirst)
            Report(new ChannelReport.Joined(Peer.Seats[name]));

        Assert.Equal(["""{"type":"relay:channel-response","call":1,"mayPublish":true}"""], TakeFrom(page));
        return page;
    }

    private void ConfirmBroadcast()
    {
        var (call, clientId, content) = Assert.Single(Peer.Published);
        Report(new ChannelReport.Published(call, new EnvelopeBody(_relay.Id, 1, 1, 0, content.Type, content.Json, ClientId: clientId)));
    }

    private void Receive(string name, ulong sequence, string payload, string? clientId = null) => Report(new ChannelReport.Received(
        Peer.Seats[name], new EnvelopeBody(Laptop, 1, sequence, 0, "move", Encoding.UTF8.GetBytes(payload), ClientId: clientId)));

    private void Report(ChannelReport report) => _relay.Component.HearChannel(report, _relay.Now, _relay);
}
