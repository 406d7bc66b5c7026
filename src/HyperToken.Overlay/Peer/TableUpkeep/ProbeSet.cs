using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The pings that a routing table has in flight, each with a time-out. There is at most one per contact, and a limited number
/// in total.
/// </summary>
internal sealed class ProbeSet
{
    private readonly KademliaSettings _settings;
    private Dictionary<PeerId, Probe>? _byContact;
    private Queue<(Instant Deadline, PeerId Contact, ulong Request)>? _byDeadline;
    private ulong _lastRequest;

    public ProbeSet(KademliaSettings settings) => _settings = settings;

    public bool HasCapacity => (_byContact?.Count ?? 0) < _settings.MaxPings;

    /// <summary>The time-out of the oldest ping. Answered pings do not count.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public bool Contains(in PeerId contact) => _byContact?.ContainsKey(contact) == true;

    /// <summary>Starts a ping. Returns its request number, or null if the contact is being pinged or the limit is reached.</summary>
    public ulong? TryStart(Contact contact, Instant now)
    {
        _byContact ??= [];
        _byDeadline ??= [];
        if (!HasCapacity || !_byContact.TryAdd(contact.Id, new Probe(contact, ++_lastRequest, now)))
            return null;

        _byDeadline.Enqueue((now + _settings.PingTimeout, contact.Id, _lastRequest));
        UpdateDeadline();
        return _lastRequest;
    }

    /// <summary>Sends a ping. Returns false if the contact is being pinged or the limit is reached.</summary>
    public bool Ping(Contact contact, Instant now, IPeerOutput output)
    {
        if (TryStart(contact, now) is not { } request)
            return false;

        output.Send(contact, new PingFrame(request));
        return true;
    }

    /// <summary>Returns the round trip if this answers a ping in flight, otherwise null.</summary>
    public TimeSpan? TryComplete(in PeerId contact, ulong request, Instant now)
    {
        if (_byContact is null || !_byContact.TryGetValue(contact, out var probe) || probe.Request != request)
            return null;

        _byContact.Remove(contact);
        DropEnded();
        return now - probe.SentAt;
    }

    public void Forget(in PeerId contact)
    {
        if (_byContact?.Remove(contact) == true)
            DropEnded();
    }

    /// <summary>Removes and returns the next contact whose ping has timed out.</summary>
    public bool TryTakeTimedOut(Instant now, [NotNullWhen(true)] out Contact? silent)
    {
        DropEnded();
        silent = null;
        if (_byDeadline is null || !_byDeadline.TryPeek(out var oldest) || oldest.Deadline > now)
            return false;

        _byDeadline.Dequeue();
        UpdateDeadline();
        _byContact!.Remove(oldest.Contact, out var probe);
        silent = probe.Contact;
        return true;
    }

    private void DropEnded()
    {
        while (_byDeadline is not null
               && _byDeadline.TryPeek(out var oldest)
               && (!_byContact!.TryGetValue(oldest.Contact, out var probe) || probe.Request != oldest.Request))
            _byDeadline.Dequeue();

        UpdateDeadline();
    }

    /// <summary>Caches the deadline: hosts read it after every frame, and few frames change it.</summary>
    private void UpdateDeadline() => NextDeadline = _byDeadline?.TryPeek(out var oldest) == true ? oldest.Deadline : Instant.Never;

    private readonly record struct Probe(Contact Contact, ulong Request, Instant SentAt);
}

/// <summary>
/// The pings of a maintenance round. It covers every contact in the table, asks silent ones up to three times, and keeps a
/// limited number of pings in flight.
/// </summary>
internal sealed class RoundOfProbes
{
    private const int MaxTries = 3;
    private readonly Queue<Contact> _toPing = [];
    private readonly HashSet<PeerId> _awaitingPong = [];
    private readonly Dictionary<PeerId, int> _failures = [];

    public RoundOfProbes(NeighbourSnapshot table)
    {
        for (var bucket = PeerId.Bits - 1; bucket >= table.LowestBucket; bucket--)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
                _toPing.Enqueue(entry.Contact);
        }
    }

    public int Pinged { get; private set; }

    public int Failed { get; private set; }

    public bool IsFinished => _toPing.Count == 0 && _awaitingPong.Count == 0;

    public void Add(Contact contact) => _toPing.Enqueue(contact);

    public bool TryNext([NotNullWhen(true)] out Contact? contact)
    {
        if (!_toPing.TryDequeue(out contact))
            return false;

        var isRetry = _failures.ContainsKey(contact.Id);
        if (!isRetry)
            Pinged++;

        _awaitingPong.Add(contact.Id);
        return true;
    }

    /// <summary>Sends as many of the remaining pings as the limit allows.</summary>
    public void SendPings(ProbeSet probes, Instant now, IPeerOutput output)
    {
        while (probes.HasCapacity && TryNext(out var contact))
        {
            if (!probes.Ping(contact, now, output) && !probes.Contains(contact.Id))
                MarkDone(contact.Id);
        }
    }

    /// <summary>Records that a contact answered or could not be pinged.</summary>
    public void MarkDone(in PeerId contact) => _awaitingPong.Remove(contact);

    /// <summary>
    /// Records that a contact did not answer. The ping may have been lost, so the contact is pinged again unless it is
    /// certainly gone.
    /// </summary>
    public void OnFailure(Contact contact, bool isGone)
    {
        if (!_awaitingPong.Remove(contact.Id))
            return;

        var failures = _failures.GetValueOrDefault(contact.Id) + 1;
        _failures[contact.Id] = failures;
        if (!isGone && failures < MaxTries)
            _toPing.Enqueue(contact);
        else
            Failed++;
    }
}
