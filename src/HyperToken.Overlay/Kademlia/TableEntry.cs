using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// A contact's entry in a bucket: the shared contact, and what this peer has measured. It takes 16 bytes, because a simulation
/// of a million peers holds three hundred million of them.
/// </summary>
[StructLayout(LayoutKind.Auto)]
public readonly struct TableEntry
{
    private const long LastSeenUnitMicros = 100_000;
    private const long RoundTripUnitMicros = 100;

    private readonly uint _lastSeen;
    private readonly ushort _roundTrip;

    // One byte of the contact's id. HasId compares it first, which usually avoids the cache miss of reading the contact.
    private readonly byte _idByte;

    private TableEntry(Contact contact, uint lastSeen, ushort roundTrip, byte failures)
    {
        Contact = contact;
        _lastSeen = lastSeen;
        _roundTrip = roundTrip;
        Failures = failures;
        _idByte = (byte)contact.Id.Prefix;
    }

    /// <summary>The contact.</summary>
    public Contact Contact { get; }

    /// <summary>The number of consecutive failures since the contact was last seen, 0 to 255.</summary>
    public byte Failures { get; }

    /// <summary>Whether the last exchange failed. A suspect is passed over until it is seen again.</summary>
    public bool IsSuspect => Failures > 0;

    /// <summary>The time at which the contact was last seen, in steps of a tenth of a second.</summary>
    public Instant LastSeen => new(_lastSeen * LastSeenUnitMicros);

    /// <summary>The smoothed round trip in steps of 0.1 ms, at most 6.5 s. Null until one was measured.</summary>
    public TimeSpan? RoundTrip => _roundTrip == 0 ? null : TimeSpan.FromMicroseconds(_roundTrip * RoundTripUnitMicros);

    /// <summary>Creates an entry for a contact that has answered, for simulations and tests.</summary>
    /// <param name="contact">The contact.</param>
    /// <param name="lastSeen">The time at which it was last seen.</param>
    /// <param name="roundTrip">Its measured round trip.</param>
    public static TableEntry Known(Contact contact, Instant lastSeen, TimeSpan roundTrip)
    {
        ArgumentNullException.ThrowIfNull(contact);
        return Fresh(contact, lastSeen).WithRoundTrip(roundTrip);
    }

    internal bool HasId(in PeerId id) => _idByte == (byte)id.Prefix && Contact.Id == id;

    internal static TableEntry Fresh(Contact contact, Instant now) => new(contact, LastSeenUnits(now), roundTrip: 0, failures: 0);

    internal TableEntry WithLastSeen(Contact contact, Instant now) =>
        new(contact.Sequence > Contact.Sequence ? contact : Contact, Math.Max(_lastSeen, LastSeenUnits(now)), _roundTrip, failures: 0);

    internal TableEntry WithFailure() => new(Contact, _lastSeen, _roundTrip, (byte)Math.Min(byte.MaxValue, Failures + 1));

    /// <summary>
    /// Smooths the round trip with weight 1/8 (RFC 6298). A sample under half of it replaces it, because the earlier ones have then
    /// included the time to open a link.
    /// </summary>
    internal TableEntry WithRoundTrip(TimeSpan roundTrip)
    {
        var micros = roundTrip.Ticks / TimeSpan.TicksPerMicrosecond;
        var known = _roundTrip * RoundTripUnitMicros;
        var smoothed = known == 0 || 2 * micros < known ? micros : ((7 * known) + micros) / 8;
        return new TableEntry(Contact, _lastSeen, (ushort)Math.Clamp(smoothed / RoundTripUnitMicros, 1, ushort.MaxValue), Failures);
    }

    private static uint LastSeenUnits(Instant now) => (uint)(now.Micros / LastSeenUnitMicros);
}
