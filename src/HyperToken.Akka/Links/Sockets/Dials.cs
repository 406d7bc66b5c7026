using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Links.Sockets;

/// <summary>
/// Keeps track of the connections that a peer is opening: which frames wait for each, and which connections wait for their turn. After a failure
/// it leaves an address alone for a while, and so it does if links to it close at once. Everything is bounded.
/// </summary>
internal sealed class Dials
{
    /// <summary>How many frames may wait for one connection. Further ones are refused.</summary>
    private const int MaxFrames = 256;

    private const int MaxAddresses = 4096;

    /// <summary>The longest pause before an address that could not be reached is dialled again. The first pause is a second, and each is twice as long as the last.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    /// <summary>The same for an address whose links close at once. It is shorter, because somebody is there and may soon accept.</summary>
    private static readonly TimeSpan LongestBriefPause = TimeSpan.FromSeconds(8);

    private readonly Dictionary<PeerId, List<Frame?>> _dials = [];
    private readonly Queue<Contact> _waiting = new();
    private readonly DialBackoff _backoff;
    private readonly DialBackoff _briefBackoff;
    private readonly HashSet<string> _lastWasBrief = [];
    private readonly int _maxDialling;
    private readonly int _maxWaiting;
    private int _dialling;

    public Dials(int maxDialling, int maxWaiting, RandomSource random)
    {
        _maxDialling = maxDialling;
        _maxWaiting = maxWaiting;
        _backoff = new DialBackoff(MaxAddresses, random) { Limit = LongestPause };
        _briefBackoff = new DialBackoff(MaxAddresses, random) { Limit = LongestBriefPause };
    }

    /// <summary>What the caller has to do for a frame.</summary>
    public enum Verdict
    {
        /// <summary>Dial the contact now; the frame waits for the connection.</summary>
        Begin,

        /// <summary>Do nothing; the frame waits for a connection that is on its way.</summary>
        Wait,

        /// <summary>Report that the frame cannot be sent.</summary>
        Refuse,
    }

    /// <summary>Whether no further connection may be opened or wait for its turn.</summary>
    public bool IsFull => _dialling >= _maxDialling && _waiting.Count >= _maxWaiting;

    /// <summary>Queues a frame for a contact without a link; null asks for the link alone.</summary>
    public Verdict Add(Contact contact, Frame? frame, Instant now)
    {
        if (_dials.TryGetValue(contact.Id, out var frames))
        {
            if (frames.Count >= MaxFrames)
                return Verdict.Refuse;

            frames.Add(frame);
            return Verdict.Wait;
        }

        if (!_backoff.MayDial(contact.Address, now) || IsPausedAfterBriefLinks(contact.Address, now) || IsFull)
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

    /// <summary>Notes that a contact was reached, or could not be.</summary>
    /// <returns>The frames that waited for the connection; null if it was dialled before a restart, so that nothing waits for it.</returns>
    public IReadOnlyList<Frame?>? End(Contact contact, bool isReached, Instant now)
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

    /// <summary>Notes a link that has closed at once. A single one is routine: both sides have dialled, or the other restarts.</summary>
    public void OnBriefLink(string address, Instant now)
    {
        if (_lastWasBrief.Contains(address))
        {
            _briefBackoff.Failed(address, now);
            return;
        }

        if (_lastWasBrief.Count >= MaxAddresses)
            _lastWasBrief.Clear();

        _lastWasBrief.Add(address);
    }

    public bool IsPausedAfterBriefLinks(string address, Instant now) => !_briefBackoff.MayDial(address, now);

    /// <summary>Notes a link that has served its purpose, and forgets the brief ones before it.</summary>
    public void OnUsefulLink(string address)
    {
        _lastWasBrief.Remove(address);
        _briefBackoff.Succeeded(address);
    }

    /// <summary>Returns the next contact to dial, or null if none waits or too many are being dialled.</summary>
    public Contact? Next()
    {
        if (_dialling >= _maxDialling || !_waiting.TryDequeue(out var contact))
            return null;

        _dialling++;
        return contact;
    }
}
