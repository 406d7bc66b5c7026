using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Akka.Discovery;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Discovery;

/// <summary>
/// Maps services to claim keys, and instances to claim values. Each service has a few pages of slots, and each slot is for one instance.
/// Lookups always read the first page, and later pages only while an instance marks them as in use.
/// <list type="bullet">
/// <item>
/// <description>Keys are HMACs derived from the secret, so that peers which keep the claims learn neither the names of services nor the
/// other keys.</description>
/// </item>
/// <item>
/// <description>Values are encrypted for one slot and one author, so that nobody can copy them to impersonate an instance.</description>
/// </item>
/// </list>
/// </summary>
internal sealed class ServiceKeys
{
    /// <summary>
    /// The number of slots in a page. Lookups ask for all of them, because instances stop in any order. Cluster bootstrap also limits its
    /// lists of nodes by this number.
    /// </summary>
    public const int SlotsPerPage = 32;

    /// <summary>
    /// The number of pages. An instance that has left keeps its slot until its claim expires, so restarts need more slots than there are
    /// instances.
    /// </summary>
    public const int Pages = 4;

    /// <summary>The maximum length of a host name, as in DNS.</summary>
    private const int MaxHostLength = 255;

    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int PortBytes = 4;

    /// <summary>The PBKDF2 iterations. Derivation must be slow, or keepers could brute-force the secret from the keys they store.</summary>
    private const int Iterations = 100_000;

    private readonly byte[] _hmacKey;
    private readonly byte[] _encryptionKey;

    public ServiceKeys(string secret)
    {
        var both = Rfc2898DeriveBytes.Pbkdf2(secret, "hypertoken discovery v1"u8, Iterations, HashAlgorithmName.SHA256, 64);
        _hmacKey = both[..32];
        _encryptionKey = both[32..];
    }

    /// <summary>Returns the key under which an instance claims a slot.</summary>
    public byte[] SlotKeyOf(Lookup service, int slot) => Hash(writer =>
    {
        writer.Write("slot");
        writer.Write(service.ServiceName);
        writer.Write(service.PortName ?? "");
        writer.Write(service.Protocol ?? "");
        writer.Write(slot);
    });

    /// <summary>Returns the numbers of the slots in a page.</summary>
    public static IEnumerable<int> SlotsIn(int page) => Enumerable.Range(page * SlotsPerPage, SlotsPerPage);

    /// <summary>Returns the key of a page's mark: an empty claim that shows that the page is in use.</summary>
    public byte[] PageMarkKeyOf(Lookup service, int page) => Hash(writer =>
    {
        writer.Write("mark");
        writer.Write(SlotKeyOf(service, page * SlotsPerPage));
    });

    /// <summary>
    /// Creates the key pair that signs a mark. All instances derive the same pair, so that their marks renew each other instead of
    /// conflicting.
    /// </summary>
    public KeyPair CreateMarkSigner(byte[] markKey)
    {
        // Clear the highest bit, because a private key must be below the order of the curve.
        var number = HMACSHA256.HashData(_hmacKey, markKey);
        number[0] &= 0x7f;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = number });
        return KeyPair.Import(key.ExportPkcs8PrivateKey());
    }

    /// <summary>Returns the key of the tombstone that an instance claims when it leaves.</summary>
    public byte[] TombstoneKeyOf(PeerId author) => Hash(writer =>
    {
        writer.Write("left");
        writer.Write(author.ToByteArray());
    });

    /// <summary>Encrypts the address of an instance.</summary>
    /// <param name="key">The claim key of the slot.</param>
    /// <param name="author">The author of the claim.</param>
    /// <param name="instance">The instance. See <see cref="ValidateInstance"/>.</param>
    public byte[] Seal(byte[] key, in PeerId author, ServiceDiscovery.ResolvedTarget instance)
    {
        var plain = new byte[PortBytes + Encoding.UTF8.GetByteCount(instance.Host)];
        BinaryPrimitives.WriteInt32BigEndian(plain, instance.Port ?? 0);
        Encoding.UTF8.GetBytes(instance.Host, plain.AsSpan(PortBytes));

        var value = new byte[NonceBytes + plain.Length + TagBytes];
        RandomNumberGenerator.Fill(value.AsSpan(0, NonceBytes));
        using var cipher = new AesGcm(_encryptionKey, TagBytes);
        cipher.Encrypt(
            value.AsSpan(0, NonceBytes),
            plain,
            value.AsSpan(NonceBytes, plain.Length),
            value.AsSpan(^TagBytes..),
            AssociatedDataOf(Claim.KeyOf(key), author));
        return value;
    }

    /// <summary>Decrypts the instance in a claim. Returns null if the claim is invalid or was made without the secret.</summary>
    public ServiceDiscovery.ResolvedTarget? Open(Claim claim)
    {
        var value = claim.Value.Span;
        if (value.Length is <= NonceBytes + PortBytes + TagBytes or > NonceBytes + PortBytes + MaxHostLength + TagBytes)
            return null;

        var plain = new byte[value.Length - NonceBytes - TagBytes];
        try
        {
            using var cipher = new AesGcm(_encryptionKey, TagBytes);
            cipher.Decrypt(
                value[..NonceBytes], value[NonceBytes..^TagBytes], value[^TagBytes..], plain, AssociatedDataOf(claim.Key, claim.Author));
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }

        var host = Encoding.UTF8.GetString(plain.AsSpan(PortBytes));
        var port = BinaryPrimitives.ReadInt32BigEndian(plain);
        return IsHost(host) && port is >= 0 and <= IPEndPoint.MaxPort ? Target(host, port) : null;
    }

    /// <exception cref="ArgumentException">The host is neither a name nor an IP address, or the port is out of range.</exception>
    public static void ValidateInstance(ServiceDiscovery.ResolvedTarget instance)
    {
        if (!IsHost(instance.Host))
            throw new ArgumentException($"'{instance.Host}' is neither the name nor the IP address of a host.", nameof(instance));
        if (instance.Port is < 1 or > IPEndPoint.MaxPort)
            throw new ArgumentException($"{instance.Port} is not a valid port; allowed: 1 to {IPEndPoint.MaxPort}.", nameof(instance));
    }

    private static bool IsHost(string? host) => host is { Length: <= MaxHostLength } && Uri.CheckHostName(host) != UriHostNameType.Unknown;

    private static ServiceDiscovery.ResolvedTarget Target(string host, int port) =>
        new(host, port == 0 ? null : port, IPAddress.TryParse(host, out var address) ? address : null);

    private static byte[] AssociatedDataOf(in PeerId key, in PeerId author) => [.. key.ToByteArray(), .. author.ToByteArray()];

    private byte[] Hash(Action<BinaryWriter> write)
    {
        // BinaryWriter prefixes each string with its length, so different names never produce the same bytes.
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return HMACSHA256.HashData(_hmacKey, bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
    }
}
