using System.Buffers.Binary;
using System.Text;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Identity;

/// <summary>
/// The record of a peer: its id, its address and its capabilities. Contacts are immutable, so routing tables, lookups
/// and thousands of simulated peers can share one object.
/// </summary>
public sealed class Contact
{
    /// <summary>The address of a peer in the same process, which is found by its id alone.</summary>
    public const string InProcessAddress = "inprocess:";

    /// <summary>
    /// The address of a peer that nobody can dial. It is reachable only over links it has opened itself, so it is always a
    /// leaf.
    /// </summary>
    public const string NoAddress = "";

    /// <summary>The maximum length of an address in characters.</summary>
    public const int MaxAddressLength = 256;

    // Offsets in SignedBytes(). The id follows the 22 bytes of Domain.
    private const int IdAt = 22;
    private const int ModeAt = IdAt + PeerId.Size;
    private const int PlansAt = ModeAt + 1;
    private const int SequenceAt = PlansAt + 1;
    private const int AddressAt = SequenceAt + 8;

    private readonly PeerId _id;

    /// <summary>Describes a peer.</summary>
    /// <param name="id">The peer's id.</param>
    /// <param name="address">
    /// The address at which the peer accepts links: <see cref="InProcessAddress"/>, a URL of at most 256 characters, or
    /// <see cref="NoAddress"/>.
    /// </param>
    /// <param name="mode">Whether the peer routes and forwards for others, or is a leaf.</param>
    /// <param name="plans">The broadcast plans that the peer can forward.</param>
    /// <param name="sequence">The version of this record. It grows with every change, and the highest version wins.</param>
    /// <exception cref="ArgumentException">The address is too long, or it is empty although the peer is not a leaf.</exception>
    public Contact(
        PeerId id,
        string address = InProcessAddress,
        ContactMode mode = ContactMode.Server,
        PlanSet plans = PlanSet.All,
        ulong sequence = 0)
    {
        ArgumentNullException.ThrowIfNull(address);
        if (address.Length > MaxAddressLength)
            throw new ArgumentException(
                $"An address can have at most {MaxAddressLength} characters, but this one has {address.Length}.", nameof(address));

        if (address.Length == 0 && mode != ContactMode.Leaf)
            throw new ArgumentException("A peer without an address must be a leaf, because other peers cannot dial it.", nameof(address));

        _id = id;
        Address = address;
        Mode = mode;
        Plans = plans;
        Sequence = sequence;
    }

    private Contact(Contact source, ContactProof? proof)
        : this(source.Id, source.Address, source.Mode, source.Plans, source.Sequence) => Proof = proof;

    /// <summary>The peer's id.</summary>
    public PeerId Id => _id;

    /// <summary>The first 64 bits of the id, without copying the rest.</summary>
    internal ulong Prefix => _id.Prefix;

    /// <summary>The address at which the peer accepts links, or <see cref="NoAddress"/>.</summary>
    public string Address { get; }

    /// <summary>Whether other peers can open a link to this one. A peer that cannot be dialled always stays a leaf.</summary>
    public bool IsDialable => Address.Length > 0;

    /// <summary>Whether the peer routes and forwards for others, or is a leaf.</summary>
    public ContactMode Mode { get; }

    /// <summary>The broadcast plans that the peer can forward.</summary>
    public PlanSet Plans { get; }

    /// <summary>The version of this record. Of two records of the same peer, the higher version wins.</summary>
    public ulong Sequence { get; }

    /// <summary>Whether the record carries a signature. <see cref="Verify"/> checks whether the signature is valid.</summary>
    public bool IsSigned => Proof is not null;

    /// <summary>Whether the peer signs its messages, and refuses unsigned ones.</summary>
    internal bool SignsMessages => IsSigned && Plans.HasFlag(PlanSet.Signatures);

    internal ContactProof? Proof { get; }

    /// <summary>
    /// The peer's region. It is not signed, so it is only a hint unless the record came
    /// over a link to the peer itself, as all records in a routing table did.
    /// </summary>
    internal RegionId Region { get; private init; }

    /// <summary>
    /// The site in which the peer's private address is valid. It is a hint, and not signed: a neighbour adds it if the peer's link comes
    /// from the internet.
    /// </summary>
    internal SiteId Site { get; private init; }

    /// <summary>
    /// The address at which the peer listens, while it leaves that out of its record because nobody can dial it. Only the peer itself
    /// knows it.
    /// </summary>
    internal string? WithheldAddress { get; private init; }

    /// <summary>Where the peer listens, whether or not it tells others.</summary>
    internal string ListeningAddress => WithheldAddress ?? Address;

    /// <summary>The prefix of the signed bytes, for domain separation: nothing else that the peer signs begins with it.</summary>
    private static ReadOnlySpan<byte> Domain => "hypertoken contact v1\0"u8;

    /// <summary>Creates the next version of the record with another mode. Only the peer itself may call this.</summary>
    internal Contact With(ContactMode mode) => Next(ListeningAddress, mode, isWithheld: mode == ContactMode.Leaf && !IsDialable);

    /// <summary>Creates the next version of a leaf's record, with or without its address. Only the peer itself may call this.</summary>
    internal Contact WithAddress(bool isWithheld) => Next(ListeningAddress, Mode, isWithheld);

    /// <summary>Creates the next version of the record with another address. Only the peer itself may call this.</summary>
    internal Contact MovedTo(string address) => Next(address, Mode, isWithheld: !IsDialable);

    /// <summary>Returns the same version of the record with a region.</summary>
    internal Contact With(RegionId region) => region == Region ? this : new Contact(this, Proof)
    {
        Region = region,
        Site = Site,
        WithheldAddress = WithheldAddress,
    };

    /// <summary>Returns the same version of another peer's record with a site.</summary>
    internal Contact With(SiteId site) => site == Site ? this : new Contact(this, Proof) { Region = Region, Site = site };

    /// <summary>Creates a contact as it was received, together with its signature, which has not been checked yet.</summary>
    internal static Contact FromWire(Contact source, ReadOnlyMemory<byte> publicKey, ReadOnlyMemory<byte> signature) =>
        new(source, new ContactProof(publicKey, signature));

    /// <summary>Creates a signed record of a peer on a network. When the peer's mode changes, its next version is signed as well.</summary>
    /// <param name="keys">The peer's key, from which its id is derived. The key must live as long as the peer.</param>
    /// <param name="address">
    /// The address at which the peer accepts links: a URL of at most 256 characters, or <see cref="NoAddress"/>.
    /// </param>
    /// <param name="mode">Whether the peer routes and forwards for others, or is a leaf.</param>
    /// <param name="plans">The broadcast plans that the peer can forward.</param>
    /// <param name="sequence">The version of the record. It must be higher than any earlier one of this peer, restarts included.</param>
    /// <exception cref="ArgumentException">The address is too long, or it is empty although the peer is not a leaf.</exception>
    public static Contact Sign(
        KeyPair keys, string address, ContactMode mode = ContactMode.Server, PlanSet plans = PlanSet.All, ulong sequence = 0)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var unsigned = new Contact(keys.Id, address, mode, plans, sequence);
        return new Contact(unsigned, new ContactProof(keys.PublicKey, keys.Sign(unsigned.SignedBytes()), keys));
    }

    /// <summary>Whether the peer itself signed this record. Each call verifies the signature again.</summary>
    public bool Verify() =>
        Proof is { } proof
        && PeerId.FromPublicKey(proof.PublicKey.Span) == Id
        && KeyPair.Verify(proof.PublicKey.Span, SignedBytes(), proof.Signature.Span);

    /// <summary>Chooses between this record and a new record that the same peer has sent over a link.</summary>
    /// <param name="told">The received record.</param>
    /// <returns>
    /// The newer of the two records. Null if the new one names another peer, or lacks a valid signature although the old one is
    /// signed.
    /// </returns>
    public Contact? Follow(Contact told)
    {
        ArgumentNullException.ThrowIfNull(told);
        if (told.Id != Id)
            return null;
        if (told.Sequence < Sequence || IsSameAs(told))
            return this;

        return !IsSigned || told.Verify() ? told : null;
    }

    /// <summary>Whether both have the same signed fields, and the same signature, if any. Verifying one is then enough.</summary>
    internal bool IsSameAs(Contact other) =>
        ReferenceEquals(this, other)
        || (Id == other.Id
            && Sequence == other.Sequence
            && Mode == other.Mode
            && Plans == other.Plans
            && Address == other.Address
            && IsSigned == other.IsSigned
            && (Proof is null || Proof.Signature.Span.SequenceEqual(other.Proof!.Signature.Span)));

    /// <summary>The bytes that are signed: domain, id (32 bytes), mode (1), plans (1), sequence (8), and the address in UTF-8.</summary>
    internal byte[] SignedBytes()
    {
        var bytes = new byte[AddressAt + Encoding.UTF8.GetByteCount(Address)];
        Domain.CopyTo(bytes);
        Id.Write(bytes.AsSpan(IdAt));
        bytes[ModeAt] = (byte)Mode;
        bytes[PlansAt] = (byte)Plans;
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(SequenceAt), Sequence);
        Encoding.UTF8.GetBytes(Address, bytes.AsSpan(AddressAt));
        return bytes;
    }

    /// <inheritdoc />
    public override string ToString() => IsDialable ? $"{Id.ShortId}@{Address}" : Id.ShortId;

    private Contact Next(string listeningAddress, ContactMode mode, bool isWithheld)
    {
        var address = isWithheld ? NoAddress : listeningAddress;
        var next = Proof?.Signer is { } keys
            ? Sign(keys, address, mode, Plans, Sequence + 1)
            : new Contact(Id, address, mode, Plans, Sequence + 1);
        return new Contact(next, next.Proof) { Region = Region, WithheldAddress = address == listeningAddress ? null : listeningAddress };
    }
}

/// <summary>Whether the peer routes and forwards for others, or is a leaf.</summary>
public enum ContactMode
{
    /// <summary>The peer takes part fully: it enters routing tables, answers lookups and forwards broadcasts.</summary>
    Server = 0,

    /// <summary>The peer is a browser or a weak machine. It never enters a routing table or forwards broadcasts.</summary>
    Leaf = 1,
}

/// <summary>The proof that a contact record was written by its peer.</summary>
/// <param name="PublicKey">The peer's public key as SubjectPublicKeyInfo. The peer's id is its hash.</param>
/// <param name="Signature">The signature over the record.</param>
/// <param name="Signer">The key pair. Only the peer itself has it, to sign the next version of its record.</param>
internal sealed record ContactProof(ReadOnlyMemory<byte> PublicKey, ReadOnlyMemory<byte> Signature, KeyPair? Signer = null);
