using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;
using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>Converts contacts to records of overlay.proto and back.</summary>
internal static class ContactCodec
{
    /// <summary>The length of a contact's record, as <see cref="Write"/> writes it.</summary>
    public static int LengthOf(Contact contact) =>
        ProtobufWriter.LengthOfDelimitedField(PeerId.Size)
        + (contact.IsDialable ? ProtobufWriter.LengthOfDelimitedField(Encoding.UTF8.GetByteCount(contact.Address)) : 0)
        + ProtobufWriter.LengthOfField((ulong)contact.Mode)
        + ProtobufWriter.LengthOfField((ulong)contact.Plans)
        + ProtobufWriter.LengthOfField(contact.Sequence)
        + ProtobufWriter.LengthOfField(contact.Region.Hash)
        + ProtobufWriter.LengthOfField(contact.Site.Hash)
        + (contact.Proof is { } proof
            ? ProtobufWriter.LengthOfDelimitedField(proof.PublicKey.Length) + ProtobufWriter.LengthOfDelimitedField(proof.Signature.Length)
            : 0);

    /// <summary>Writes a contact's record.</summary>
    public static void Write(ref ProtobufWriter writer, Contact contact)
    {
        writer.BeginField(ContactRecord.IdFieldNumber, PeerId.Size);
        contact.Id.Write(writer.Reserve(PeerId.Size));
        if (contact.IsDialable)
        {
            var length = Encoding.UTF8.GetByteCount(contact.Address);
            writer.BeginField(ContactRecord.AddressesFieldNumber, length);
            Encoding.UTF8.GetBytes(contact.Address, writer.Reserve(length));
        }

        writer.WriteField(ContactRecord.ModeFieldNumber, (ulong)contact.Mode);
        writer.WriteField(ContactRecord.PlansFieldNumber, (ulong)contact.Plans);
        writer.WriteField(ContactRecord.SequenceFieldNumber, contact.Sequence);
        if (contact.Proof is { } proof)
        {
            writer.WriteField(ContactRecord.PublicKeyFieldNumber, proof.PublicKey.Span);
            writer.WriteField(ContactRecord.SignatureFieldNumber, proof.Signature.Span);
        }

        writer.WriteField(ContactRecord.RegionFieldNumber, contact.Region.Hash);
        writer.WriteField(ContactRecord.SiteFieldNumber, contact.Site.Hash);
    }

    /// <summary>Reads an encoded record. Returns null if it is malformed.</summary>
    public static Contact? Read(ByteString record) =>
        ProtobufReader.TryParse(ContactRecord.Parser, record.Span) is { } parsed && TryRead(parsed, out var contact) ? contact : null;

    public static ContactRecord ToRecord(Contact contact)
    {
        var bytes = new byte[LengthOf(contact)];
        var writer = new ProtobufWriter(bytes);
        Write(ref writer, contact);
        return ContactRecord.Parser.ParseFrom(bytes);
    }

    public static bool TryRead(ContactRecord? record, [NotNullWhen(true)] out Contact? contact)
    {
        contact = null;
        if (record is null
            || record.Id.Length != PeerId.Size
            || record.Mode > (uint)ContactMode.Leaf
            || (record.Addresses.Count == 0 && record.Mode != (uint)ContactMode.Leaf)
            || (record.Addresses.Count > 0 && record.Addresses[0].Length is 0 or > Contact.MaxAddressLength))
            return false;

        // Use the constant for this common address, so that all peers of a process share one string.
        var address = record.Addresses.Count == 0 ? Contact.NoAddress : record.Addresses[0];
        if (address == Contact.InProcessAddress)
            address = Contact.InProcessAddress;

        var plans = (PlanSet)(record.Plans & byte.MaxValue);
        contact = new Contact(new PeerId(record.Id.Span), address, (ContactMode)record.Mode, plans, record.Sequence);
        if (!record.PublicKey.IsEmpty || !record.Signature.IsEmpty)
            contact = Contact.FromWire(contact, record.PublicKey.Memory, record.Signature.Memory);

        contact = contact.With(new RegionId(record.Region)).With(new SiteId(record.Site));
        return true;
    }

    /// <summary>Converts a whole list. Returns null if it is longer than allowed or any record is invalid.</summary>
    public static Contact[]? TryReadAll(IReadOnlyList<ContactRecord> records, int maxCount)
    {
        if (records.Count > maxCount)
            return null;

        var contacts = new Contact[records.Count];
        for (var i = 0; i < contacts.Length; i++)
        {
            if (!TryRead(records[i], out var contact))
                return null;

            contacts[i] = contact;
        }

        return contacts;
    }
}

/// <summary>
/// Converts frames that carry or request contacts to messages of overlay.proto and back. Returns null for invalid messages.
/// </summary>
internal static class ContactFrameCodec
{
    public static Hello ToMessage(HelloFrame hello) => new()
    {
        Contact = ContactCodec.ToRecord(hello.Contact),
        Versions = { FrameCodec.Version },
        Abilities = (ulong)hello.Abilities,
        SeenIp = UnsafeByteOperations.UnsafeWrap(hello.SeenAt?.Address.GetAddressBytes() ?? []),
        DialledPort = (uint)(hello.SeenAt?.Port ?? 0),
        Announcements = { hello.Announcements },
    };

    public static FindNode ToMessage(FindNodeFrame find) => new()
    {
        Request = find.Request,
        Target = UnsafeByteOperations.UnsafeWrap(find.Target.ToByteArray()),
        Count = (uint)find.Count,
    };

    public static byte[] Encode(FindNodeReplyFrame reply)
    {
        var length = ProtobufWriter.LengthOfField(reply.Request);
        for (var i = 0; i < reply.Contacts.Count; i++)
            length += ProtobufWriter.LengthOfDelimitedField(ContactCodec.LengthOf(reply.Contacts[i]));

        var bytes = FrameLayout.CreateFrame(FrameKind.FindNodeReply, FrameLayout.PrefixBytes + length);
        var writer = new ProtobufWriter(bytes.AsSpan(FrameLayout.PrefixBytes));
        writer.WriteField(FindNodeReply.RequestFieldNumber, reply.Request);
        for (var i = 0; i < reply.Contacts.Count; i++)
        {
            writer.BeginField(FindNodeReply.ContactsFieldNumber, ContactCodec.LengthOf(reply.Contacts[i]));
            ContactCodec.Write(ref writer, reply.Contacts[i]);
        }

        return bytes;
    }

    public static FindNodeFrame? FromMessage(FindNode message) =>
        message.Target.Length == PeerId.Size && message.Count is >= 1 and <= FrameCodec.MaxContacts
            ? new FindNodeFrame(message.Request, new PeerId(message.Target.Span), (int)message.Count)
            : null;

    public static FindNodeReplyFrame? FromMessage(FindNodeReply message) =>
        ContactCodec.TryReadAll(message.Contacts, FrameCodec.MaxContacts) is { } contacts
            ? new FindNodeReplyFrame(message.Request, contacts)
            : null;

    public static HelloFrame? FromMessage(Hello message) =>
        message.Versions.Contains(FrameCodec.Version) && ContactCodec.TryRead(message.Contact, out var contact)
        && message.Announcements.Count <= HelloFrame.MaxAnnouncements
        && message.Announcements.All(each => each.Length is > 0 and <= HelloFrame.MaxAnnouncementLength)
            ? new HelloFrame(contact)
            {
                Abilities = (LinkAbilities)message.Abilities,
                SeenAt = SeenAtOf(message),
                Announcements = message.Announcements.Count == 0 ? [] : [.. message.Announcements],
            }
            : null;

    private static IPEndPoint? SeenAtOf(Hello message) => message is { SeenIp.Length: 4 or 16, DialledPort: <= IPEndPoint.MaxPort }
        ? new IPEndPoint(new IPAddress(message.SeenIp.Span), (int)message.DialledPort)
        : null;
}
