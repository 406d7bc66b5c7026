using System.Globalization;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Writes the relay's notices for room members (docs/reference/browser-protocol.md). No client can forge these messages, because a relay
/// adds <c>fromPeerId</c> to everything that it forwards. <i>News</i> is a batch of items: broadcasts, state writes and member changes.
/// </summary>
internal static class RoomNotices
{
    /// <summary>Enough bytes for the fields around a message or a value.</summary>
    public const int OverheadBytes = 256;

    /// <summary>Encodes a member, for the list or as an item of the news.</summary>
    public static byte[] EncodeMember(MemberState member, string address, int moduleVersion)
    {
        var writer = new JsonWriter(member.Me.Length + OverheadBytes);
        writer.Raw("{\"id\":"u8);
        writer.String(member.Id);
        writer.WriteField(",\"address\":"u8, address == member.Id ? "" : address);
        writer.WriteField(",\"user\":"u8, member.User);
        writer.WriteField(",\"client\":"u8, moduleVersion);
        writer.WriteField(",\"rank\":"u8, member.Rank);
        if (!member.MayPublish)
            writer.Raw(",\"isMute\":true"u8);
        if (member.Me.Length > 0)
        {
            writer.Raw(",\"me\":"u8);
            writer.Raw(member.Me);
        }

        return writer.EndObject().ToArray();
    }

    /// <summary>Writes the item for a member that has left. A lost member is one that did not leave gracefully.</summary>
    public static ReadOnlyMemory<byte> LeftItem(string id, bool isLost)
    {
        var writer = new JsonWriter(OverheadBytes);
        writer.WriteField("{\"left\":"u8, id);
        if (isLost)
            writer.Raw(",\"isLost\":true"u8);

        return writer.EndObject();
    }

    /// <summary>Writes the item for a broadcast. Without a message, it says that the author's broadcasts up to this one are lost.</summary>
    public static ReadOnlyMemory<byte> BroadcastItem(string author, string user, PostNumbers? post, ReadOnlySpan<byte> message)
    {
        var writer = new JsonWriter(message.Length + user.Length + (OverheadBytes / 2));
        writer.WriteSender("{\"from\":"u8, author, user);
        if (post is not null)
        {
            writer.WriteField(",\"post\":["u8, post.Stay);
            writer.WriteField(","u8, post.Last);
            writer.Raw("]"u8);
        }

        if (!message.IsEmpty)
        {
            writer.Raw(",\"message\":"u8);
            writer.Raw(message);
        }

        return writer.EndObject();
    }

    /// <summary>Writes the item for changes of the state. They have no author if they were copied from another relay.</summary>
    public static ReadOnlyMemory<byte> WritesItem(string author, string user, IEnumerable<StateEntry> entries)
    {
        var writer = new JsonWriter(OverheadBytes);
        writer.WriteEntries("{\"entries\":"u8, entries);
        writer.WriteSender(",\"from\":"u8, author, user);
        return writer.EndObject();
    }

    /// <summary>Writes a snapshot of the state, which a member receives just before the response to its room request.</summary>
    /// <param name="entries">The state.</param>
    /// <param name="firstStamp">The lowest stamp that it has ever had.</param>
    /// <param name="forgottenStamp">The highest stamp of a deletion that it no longer lists, or 0.</param>
    public static ServerMessage StateSnapshot(IEnumerable<StateEntry> entries, double firstStamp, double forgottenStamp)
    {
        var writer = new JsonWriter(OverheadBytes);
        writer.WriteEntries("{\"type\":\"room:state\",\"entries\":"u8, entries);
        if (forgottenStamp > 0)
        {
            writer.WriteField(",\"forgotten\":["u8, firstStamp);
            writer.WriteField(","u8, forgottenStamp);
            writer.Raw("]"u8);
        }

        return writer.ToMessage();
    }

    /// <summary>Writes the notice that a member's writes were rejected, with the relay's entries for those keys.</summary>
    public static ServerMessage WritesRefused(
        string reason, IEnumerable<StateEntry> refused, IEnumerable<StateEntry> valid, bool byValidator = false)
    {
        var writer = new JsonWriter(OverheadBytes);
        writer.WriteField("{\"type\":\"room:refused\",\"message\":"u8, reason);
        if (byValidator)
            writer.Raw(",\"byValidator\":true"u8);

        writer.WriteEntries(",\"refused\":"u8, refused.Select(entry => new StateEntry { Key = entry.Key, Stamp = entry.Stamp }));
        writer.WriteEntries(",\"entries\":"u8, valid);
        return writer.ToMessage();
    }

    /// <summary>Writes the response to an echo: the relay has the writes before it, but cannot save them.</summary>
    public static ServerMessage Unsaved(ulong number, string reason)
    {
        var writer = new JsonWriter(reason.Length + OverheadBytes);
        writer.WriteField("{\"type\":\"room:at-risk\",\"number\":"u8, number);
        writer.WriteField(",\"message\":"u8, reason);
        return writer.ToMessage();
    }

    /// <summary>Writes the notice that a room is no longer provisional. As news, it is harmless for clients that do not know it.</summary>
    public static ServerMessage ProvisionalEnded()
    {
        var writer = BeginNews([]);
        writer.Raw(",\"provisional\":0"u8);
        return writer.ToMessage();
    }

    /// <summary>Wraps a member's message for one other member, so that the receiver learns who has sent it.</summary>
    public static ServerMessage Letter(string author, string user, ServerMessage message)
    {
        var bytes = message.In(MessageFormat.Json).Span;
        var writer = new JsonWriter(bytes.Length + OverheadBytes);
        writer.WriteSender("{\"type\":\"room:letter\",\"from\":"u8, author, user);
        writer.Raw(",\"message\":"u8);
        writer.Raw(bytes);
        return writer.ToMessage();
    }

    /// <summary>Begins a message <c>room:news</c>. The caller adds further fields.</summary>
    public static JsonWriter BeginNews(IReadOnlyCollection<ReadOnlyMemory<byte>> items)
    {
        var writer = new JsonWriter(items.Sum(item => item.Length + 1) + OverheadBytes);
        writer.WriteList("{\"type\":\"room:news\",\"items\":"u8, items);
        return writer;
    }

    public static void WritePositions(this JsonWriter writer, IEnumerable<KeyValuePair<ulong, ulong>> positions)
    {
        writer.Raw(",\"at\":{"u8);
        var isFirst = true;
        foreach (var (stream, position) in positions)
        {
            writer.WriteField(isFirst ? default : ","u8, stream.ToString("x", CultureInfo.InvariantCulture));
            writer.WriteField(":"u8, position);
            isFirst = false;
        }

        writer.Raw("}"u8);
    }

    /// <summary>Adds the number of members, and the id and rank of the host, which is the room's oldest page.</summary>
    public static void WriteSizeAndHost(this JsonWriter writer, int size, MemberState? host)
    {
        writer.WriteField(",\"size\":"u8, size);
        if (host is null)
            return;

        writer.WriteField(",\"host\":{\"id\":"u8, host.Id);
        writer.WriteField(",\"rank\":"u8, host.Rank);
        writer.Raw("}"u8);
    }

    public static void WriteList(this JsonWriter writer, ReadOnlySpan<byte> prefix, IEnumerable<ReadOnlyMemory<byte>> values)
    {
        writer.Raw(prefix);
        writer.Raw("["u8);
        var isFirst = true;
        foreach (var value in values)
        {
            writer.Raw(isFirst ? default : ","u8);
            writer.Raw(value.Span);
            isFirst = false;
        }

        writer.Raw("]"u8);
    }

    public static void WriteEntries(this JsonWriter writer, ReadOnlySpan<byte> prefix, IEnumerable<StateEntry> entries)
    {
        writer.Raw(prefix);
        writer.Raw("["u8);
        var isFirst = true;
        foreach (var entry in entries)
        {
            writer.Raw(isFirst ? "["u8 : ",["u8);
            writer.String(entry.Key);
            writer.WriteField(","u8, entry.Stamp);

            // WriteField skips an empty value, so null takes its place.
            writer.WriteField(","u8, entry.Value);
            writer.Raw(entry.Value.Length > 0 ? "]"u8 : ",null]"u8);
            isFirst = false;
        }

        writer.Raw("]"u8);
    }

    /// <summary>Writes a string field, unless the string is empty.</summary>
    public static void WriteField(this JsonWriter writer, ReadOnlySpan<byte> prefix, string text)
    {
        if (text.Length == 0)
            return;

        writer.Raw(prefix);
        writer.String(text);
    }

    public static void WriteField(this JsonWriter writer, ReadOnlySpan<byte> prefix, double number)
    {
        writer.Raw(prefix);
        writer.Number(number);
    }

    public static void WriteField(this JsonWriter writer, ReadOnlySpan<byte> prefix, bool flag)
    {
        writer.Raw(prefix);
        writer.Raw(flag ? "true"u8 : "false"u8);
    }

    public static ReadOnlyMemory<byte> EndObject(this JsonWriter writer)
    {
        writer.Raw("}"u8);
        return writer.Written;
    }

    public static ServerMessage ToMessage(this JsonWriter writer) => new(MessageFormat.Json, writer.EndObject());

    private static void WriteSender(this JsonWriter writer, ReadOnlySpan<byte> prefix, string author, string user)
    {
        writer.WriteField(prefix, author);
        writer.WriteField(",\"user\":"u8, user);
    }
}
