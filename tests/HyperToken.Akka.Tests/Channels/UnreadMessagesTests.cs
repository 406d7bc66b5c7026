using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Tests.Channels;

/// <summary>The messages that a channel keeps for the first reader of their type.</summary>
public sealed class UnreadMessagesTests
{
    private static readonly PeerId Origin = PeerId.Derive(1, 1);

    private readonly UnreadPool _pool = new();

    [Fact]
    public void Only_the_first_reader_of_a_type_should_get_its_messages_and_the_losses_so_far()
    {
        var unread = new UnreadMessages(_pool);
        var move = Message("move", bytes: 1);
        var loss = new MessagesMissed(Origin, First: 1, Last: 1, Count: 1);
        unread.Add(loss);
        unread.Add(move, hops: 1);
        unread.Add(Message("chat", bytes: 1), hops: 1);

        Assert.Equal([loss, move], Read(unread, "move"));
        Assert.Empty(Read(unread, "move"));
    }

    [Fact]
    public void Dropped_messages_should_be_reported_only_to_the_reader_of_their_type()
    {
        var unread = new UnreadMessages(_pool);
        for (var i = 0; i < 5; i++)
            unread.Add(Message("picture", bytes: 400_000), hops: 1);

        Assert.All(Enumerable.Range(0, 200), number => Assert.Empty(Read(unread, $"type {number}")));
        var read = Read(unread, "picture");
        Assert.Equal((3, 2), (Assert.IsType<MessagesMissed>(read[0]).Count, read.OfType<EnvelopeBody>().Count()));
    }

    [Fact]
    public void Large_messages_in_many_channels_should_share_a_limit_and_leave_a_small_one_alone()
    {
        var quiet = new UnreadMessages(_pool);
        quiet.Add(Message("move", bytes: 1), hops: 1);
        var film = Message("film", bytes: 10 << 20);
        UnreadMessages[] others = [.. Enumerable.Range(0, 100).Select(_ => new UnreadMessages(_pool))];

        Array.ForEach(others, unread => unread.Add(film, hops: 1));

        Assert.Equal(3, others.Count(unread => unread.Bytes > 0));
        Assert.IsType<EnvelopeBody>(Assert.Single(Read(quiet, "move")));
    }

    private static EnvelopeBody Message(string type, int bytes) => new(Origin, 1, 2, 0, type, new byte[bytes]);

    private static Reader Read(UnreadMessages unread, string type)
    {
        var reader = new Reader();
        unread.HandTo(reader, type);
        return reader;
    }

    private sealed class Reader : List<object>, IRecipient
    {
        public long BacklogBytes => 0;

        public void Deliver(EnvelopeBody body, int hops) => Add(body);

        public void Tell(IPeerEvent peerEvent) => Add(peerEvent);

        public void Flush()
        {
        }

        public void End()
        {
        }
    }
}
