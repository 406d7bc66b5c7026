using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Records;

/// <summary>
/// The content of a record of the kind <see cref="RecordKind.Locate"/>: the supernodes through which a leaf can be reached.
/// </summary>
internal sealed class LocateRecord
{
    /// <summary>The maximum number of supernodes in a record. A record with more is invalid.</summary>
    public const int MaxSupernodes = 8;

    private readonly Contact[] _supernodes;

    private LocateRecord(Contact[] supernodes) => _supernodes = supernodes;

    /// <summary>The leaf's supernodes, the primary first: 1 to <see cref="MaxSupernodes"/> different ones.</summary>
    public IReadOnlyList<Contact> Supernodes => _supernodes;

    /// <summary>Creates a leaf's record. If the addresses are too long to fit, the last supernodes are left out.</summary>
    /// <param name="leaf">The leaf that the record belongs to.</param>
    /// <param name="supernodes">
    /// The leaf's supernodes, the primary first: 1 to <see cref="MaxSupernodes"/> different ones, without the leaf itself.
    /// </param>
    /// <param name="sequence">A number higher than that of the leaf's last record, restarts included.</param>
    /// <param name="timeToLive">The record's time to live, 1 ms to <see cref="SignedRecord.MaxTimeToLive"/>.</param>
    /// <param name="keys">The leaf's key, or null for a peer without keys.</param>
    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    public static SignedRecord Create(in PeerId leaf, IReadOnlyList<Contact> supernodes, ulong sequence, TimeSpan timeToLive, KeyPair? keys)
    {
        ArgumentNullException.ThrowIfNull(supernodes);
        if (!IsAllowed(supernodes, leaf))
            throw new ArgumentException(
                $"A locate record must name 1 to {MaxSupernodes} different supernodes, and not the leaf itself.", nameof(supernodes));

        var message = new Locate { Plans = (uint)PlanSet.All };
        foreach (var supernode in supernodes)
            message.Supernodes.Add(ContactCodec.ToRecord(supernode));

        while (message.CalculateSize() > SignedRecord.MaxContentLength)
            message.Supernodes.RemoveAt(message.Supernodes.Count - 1);

        return SignedRecord.Create(RecordKind.Locate, leaf, sequence, timeToLive, message.ToByteArray(), keys);
    }

    /// <summary>
    /// Reads the content of a record. Returns false if the record is of another kind or invalid. It does not check the
    /// signature.
    /// </summary>
    public static bool TryRead(SignedRecord record, [NotNullWhen(true)] out LocateRecord? located)
    {
        ArgumentNullException.ThrowIfNull(record);
        located = null;
        if (record.Kind != RecordKind.Locate || record.Content.Length > SignedRecord.MaxContentLength)
            return false;

        if (Parse(record.Content.Span) is not { } message
            || ContactCodec.TryReadAll(message.Supernodes, MaxSupernodes) is not { } supernodes
            || !IsAllowed(supernodes, record.Key))
            return false;

        located = new LocateRecord(supernodes);
        return true;
    }

    private static Locate? Parse(ReadOnlySpan<byte> content)
    {
        try
        {
            return Locate.Parser.ParseFrom(content);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static bool IsAllowed(IReadOnlyList<Contact> supernodes, PeerId leaf) =>
        supernodes.Count is >= 1 and <= MaxSupernodes
        && supernodes.All(supernode => supernode.Id != leaf)
        && supernodes.DistinctBy(static supernode => supernode.Id).Count() == supernodes.Count;
}
