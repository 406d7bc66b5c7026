using System.IO.Compression;
using System.Text;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

public sealed class PendingRoomRequestTests
{
    private readonly PendingRoomRequest _wait = new(
        new RoomRequest("ROOM", NameDigest: "", IsNew: false, MayCreate: false, Entry: null, Permit: null), Instant.Zero);

    [Fact]
    public void Queued_messages_total_at_most_a_mebibyte()
    {
        Assert.True(_wait.TryQueueMessage(Json(600_000)));
        Assert.True(_wait.TryQueueMessage(Json(400_000)));
        Assert.False(_wait.TryQueueMessage(Json(100_000)));
        Assert.Equal(2, _wait.QueuedMessages.Count);
    }

    [Fact]
    public void A_single_longer_message_waits_alone()
    {
        Assert.True(_wait.TryQueueMessage(Json(2_000_000)));
        Assert.False(_wait.TryQueueMessage(Json(100)));
    }

    [Fact]
    public void After_one_that_does_not_fit_no_other_is_taken()
    {
        Assert.True(_wait.TryQueueMessage(Json(600_000)));
        Assert.False(_wait.TryQueueMessage(Json(600_000)));
        Assert.False(_wait.TryQueueMessage(Json(100)));
    }

    [Fact]
    public void No_more_than_a_thousand_wait()
    {
        for (var i = 0; i < 1000; i++)
            Assert.True(_wait.TryQueueMessage(Json(100)));

        Assert.False(_wait.TryQueueMessage(Json(100)));
    }

    [Fact]
    public void Compressed_messages_count_with_their_full_length()
    {
        Assert.True(_wait.TryQueueMessage(Compressed(600_000)));
        Assert.False(_wait.TryQueueMessage(Compressed(600_000)));
    }

    private static ClientMessage Json(int length) => Read(Encoding.UTF8.GetBytes("""{"type":"chat"}""".PadRight(length)));

    /// <summary>Creates a message that contains only a long text.</summary>
    private static ClientMessage Compressed(int length)
    {
        using var frame = new MemoryStream();
        frame.WriteByte(1);
        using (var deflater = new ZLibStream(frame, CompressionLevel.Optimal, leaveOpen: true))
            deflater.Write([0x81, 0xa1, (byte)'k', 0xdb, 0, (byte)(length >> 16), (byte)(length >> 8), (byte)length, .. new byte[length]]);

        return Read(frame.ToArray());
    }

    private static ClientMessage Read(byte[] bytes)
    {
        Assert.Null(ClientMessage.TryRead(bytes, out var message));
        return message!;
    }
}
