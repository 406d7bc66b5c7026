using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport.Sockets;

/// <summary>
/// Tracks a peer's running and queued connection attempts, and the frames queued for each. It backs off from an address after a failure, or
/// if links to it close immediately. All collections are bounded.
/// </summary>
internal sealed class Dials
{
    /// <summary>The maximum number of frames queued for one connection. Further frames are rejected.</summary>
    private const int MaxFrames = 256;

    private const int MaxAddresses = 4096;

    /// <summary>The back-off for an unreachable address starts at one second and doubles up to this limit.</summary>
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The limit for an address whose links close immediately. It is lower, because a peer runs there and may soon accept.
    /// </summary>
    private static readonly TimeSpan MaxShortLivedBackoff = TimeSpan.FromSeconds(8);

    private readonly Dictionary<PeerId, List<Frame?>> _dials = [];
    private readonly Queue<Contact> _waiting = new();
    private readonly DialBackoff _backoff;
    private readonly DialBackoff _shortLivedBackoff;
    private readonly HashSet<string> _lastWasShortLived = [];
    private readonly int _maxDialling;
    private readonly int _maxWaiting;
    private int _dialling;

    public Dials(int maxDialling, int maxWaiting, RandomSource random)
    {
        _maxDialling = maxDialling;
        _maxWaiting = maxWaiting;
        _backoff = new DialBackoff(MaxAddresses, random) { Limit = MaxBackoff };
        _shortLivedBackoff = new DialBackoff(MaxAddresses, random) { Limit = MaxShortLivedBackoff };
    }

    /// <summary>The action that the caller must take for a frame.</summary>
    public enum Verdict
    {
        /// <summary>Dial the contact now; the frame waits for the connection.</summary>
        Begin,

        /// <summary>Do nothing; the frame waits for a pending connection.</summary>
        Wait,

        /// <summary>Report that the frame cannot be sent.</summary>
        Refuse,
    }

    /// <summary>Whether both the running and the queued attempts are at their limits.</summary>
    public bool IsFull => _dialling >= _maxDialling && _waiting.Count >= _maxWaiting;

    /// <summary>Queues a frame for a contact without a link. A null frame only opens the link.</summary>
    public Verdict Add(Contact contact, Frame? frame, Instant now)
    {
        if (_dials.TryGetValue(contact.Id, out var frames))
        {
            if (frames.Count >= MaxFrames)
                return Verdict.Refuse;

            frames.Add(frame);
            return Verdict.Wait;
        }

        if (!_backoff.MayDial(contact.Address, now) || IsInShortLivedBackoff(contact.Address, now) || IsFull)
            return Verdict.Refuse;

        _dials.Add(contact.Id, [frame]);
        if (_dialling >= _maxDialling)
        {
            _waiting.Enqueue(contact);
            return Verdict.Wait;
        }

        _dialling++;
        return Verdict.Begin;
    }

    /// <summary>Records the outcome of a connection attempt.</summary>
    /// <returns>The frames queued for the connection; null if the attempt started before a restart.</returns>
    public IReadOnlyList<Frame?>? CompleteDial(Contact contact, bool isReached, Instant now)
    {
        if (isReached)
            _backoff.Succeeded(contact.Address);
        else
            _backoff.Failed(contact.Address, now);

        if (!_dials.Remove(contact.Id, out var frames))
            return null;

        _dialling--;
        return frames;
    }

    /// <summary>
    /// Records a link that closed immediately. The first causes no back-off: both sides may have dialled, or the other peer may be
    /// restarting.
    /// </summary>
    public void OnShortLivedLink(string address, Instant now)
    {
        if (_lastWasShortLived.Contains(address))
        {
            _shortLivedBackoff.Failed(address, now);
            return;
        }

        if (_lastWasShortLived.Count >= MaxAddresses)
            _lastWasShortLived.Clear();

        _lastWasShortLived.Add(address);
    }

    public bool IsInShortLivedBackoff(string address, Instant now) => !_shortLivedBackoff.MayDial(address, now);

    /// <summary>Resets the back-off for short-lived links after a link has worked.</summary>
    public void OnUsefulLink(string address)
    {
        _lastWasShortLived.Remove(address);
        _shortLivedBackoff.Succeeded(address);
    }

    /// <summary>Dequeues a contact and counts its dial as running. Returns null if none waits, or too many dials are running.</summary>
    public Contact? TakeNext()
    {
        if (_dialling >= _maxDialling || !_waiting.TryDequeue(out var contact))
            return null;

        _dialling++;
        return contact;
    }
}
