using System.Text;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Clients that connect and disconnect together.</summary>
public sealed class CrowdTests
{
    private readonly RelayMachine _relay = VirtualNetwork.ForRelays().Start(1);

    [Fact]
    public void Clients_that_come_together_should_each_hear_of_every_other_one_once()
    {
        // More than a page of the list, and one client who was there before.
        var first = new Ear();
        _relay.Component.Connect(first, _relay.Now);
        var ears = Enumerable.Range(0, 600).Select(_ => new Ear()).ToArray();
        var clients = _relay.Component.Connect(ears, _relay.Now);

        string[] all = [first.Id, .. clients.Select(client => client.Id)];
        foreach (var (ear, id) in ears.Prepend(first).Zip(all))
            Assert.Equal(all.Where(other => other != id).Order(), ear.Joined.Order());
    }

    [Fact]
    public void Clients_that_disconnect_together_should_be_announced_only_to_the_remaining_ones()
    {
        var ears = Enumerable.Range(0, 600).Select(_ => new Ear()).ToArray();
        var clients = _relay.Component.Connect(ears, _relay.Now);
        _relay.Component.Disconnect([.. clients.Take(500)], _relay.Now);

        Assert.All(ears[..500], ear => Assert.Empty(ear.Left));
        Assert.All(ears[500..], ear => Assert.Equal(clients.Take(500).Select(client => client.Id), ear.Left));
    }

    [Fact]
    public void A_newcomer_should_be_notified_of_exactly_the_connected_clients_after_random_churn()
    {
        var random = new Random(1);
        List<RelayClient> there = [];
        for (var round = 0; round < 50; round++)
        {
            there.AddRange(_relay.Component.Connect([.. Enumerable.Range(0, random.Next(40)).Select(_ => new Ear())], _relay.Now));
            RelayClient[] leaving = [.. there.Where(_ => random.Next(3) == 0)];
            _relay.Component.Disconnect(leaving, _relay.Now);
            there.RemoveAll(leaving.Contains);
        }

        var newcomer = new Ear();
        _relay.Component.Connect(newcomer, _relay.Now);

        Assert.Equal(there.Select(client => client.Id).Order(), newcomer.Joined.Order());
    }

    [Fact]
    public void Members_of_a_room_that_go_together_should_leave_no_room_behind()
    {
        FakeClient[] members = [new(_relay), new(_relay)];
        members[0].SendToRelay("""{"type":"room:create"}""");
        var code = members[0].Client.Room!;
        members[1].SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        _relay.Component.Disconnect([.. members.Select(member => member.Client)], _relay.Now);

        var late = new FakeClient(_relay);
        late.Take();
        late.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");

        Assert.Contains("Room not found", Assert.Single(late.Take()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_batch_should_be_the_frames_of_its_messages(int except)
    {
        string[] ids = ["a", new string('b', 200), new string('c', 70_000)];
        var batch = new MessageBatch(ids.Select(ServerNotices.PeerJoined));
        var (before, after) = batch.FramesIn(MessageFormat.Json, except);

        var expected = batch.In(MessageFormat.Json, except).SelectMany(content =>
        {
            var head = new byte[WebSocketHead.MaxBytes];
            return head[..WebSocketHead.Write(head, opcode: 1, content.Length)].Concat(content.ToArray());
        });
        Assert.Equal(expected, before.ToArray().Concat(after.ToArray()));
        Assert.Equal(except < 0 ? 3 : 2, batch.In(MessageFormat.Json, except).Count());
    }

    /// <summary>A client that notes who has joined and left.</summary>
    private sealed class Ear : IClientPort
    {
        public string Id { get; private set; } = "";

        public List<string> Joined { get; } = [];

        public List<string> Left { get; } = [];

        public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency)
        {
            using var notice = System.Text.Json.JsonDocument.Parse(Encoding.UTF8.GetString(message.Span));
            var id = notice.RootElement.GetProperty("peerId").GetString()!;
            switch (notice.RootElement.GetProperty("type").GetString())
            {
                case "welcome":
                    Id = id;
                    break;
                case "peer:joined":
                    Joined.Add(id);
                    break;
                case "peer:left":
                    Left.Add(id);
                    break;
            }
        }
    }
}
