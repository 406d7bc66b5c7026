using System.Runtime.CompilerServices;
using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport;

/// <summary>
/// Decides which peers may link to this peer. It records what the handshake has shown for each connection, because the rules can be
/// reloaded. A <i>stranger</i> is a peer for which neither a secret, nor a list of peers, nor the cluster vouches. Thread-safe.
/// </summary>
internal sealed class Admission(HyperTokenSettings settings)
{
    public const string StrangerRefusal = "Strangers are not admitted, because a peer can read all broadcasts and rooms. " + Remedy;

    /// <summary>The lines that let outside peers in.</summary>
    public const string Remedy =
        "Give every peer the same hypertoken.network-secret (--secret-file), or admit anybody with hypertoken.open = on (--open).";

    private static readonly TimeSpan RecentMismatchWindow = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<IByteStream, Credentials> _admitted = [];
    private readonly bool _isOpen = settings.IsOpen;
    private volatile HyperTokenSettings _rules = settings;
    private volatile Mismatch? _lastMismatch;
    private volatile bool _refusesStrangers;
    private long _secretMismatches;
    private long _nameMismatches;
    private long _bannedHandshakes;

    public NetworkSecret? Secret => _rules.NetworkSecret;

    public NetworkNames Names => _rules.Network;

    /// <summary>Whether the application has banned a peer.</summary>
    public Func<PeerId, bool> IsBanned { private get; set; } = static _ => false;

    /// <summary>Whether a peer outside the cluster may try the handshake. A listener also asks where that peer is.</summary>
    public bool AllowsOutsidePeers => _rules.ChecksPeers || _isOpen || !_refusesStrangers;

    /// <summary>How many handshakes have failed because the two sides have different secrets.</summary>
    public long SecretMismatches => Interlocked.Read(ref _secretMismatches);

    /// <summary>How many handshakes have failed because the two sides' networks have different names.</summary>
    public long NameMismatches => Interlocked.Read(ref _nameMismatches);

    /// <summary>How many handshakes have failed because the other side is banned.</summary>
    public long BannedHandshakes => Interlocked.Read(ref _bannedHandshakes);

    /// <summary>The remote address of the latest secret mismatch, if it happened within the last minute.</summary>
    public string? RecentMismatchAddress =>
        _lastMismatch is { } last && Environment.TickCount64 - last.At < RecentMismatchWindow.TotalMilliseconds ? last.RemoteName : null;

    public static string DescribeOtherName(string remoteName, NetworkNames remote, NetworkNames own) =>
        $"{remoteName} belongs to {remote}, and this peer to {own}, so they do not link. Compare hypertoken.network (--network) of both.";

    public bool Allows(PeerId peer) => _rules.AllowedPeers is var allowed && (allowed.Count == 0 || allowed.Contains(peer));

    /// <summary>Whether a ban forbids a link, which is then counted. The members of a cluster keep their links.</summary>
    public bool RefusesAsBanned(PeerId peer, LinkTrust trust)
    {
        if (trust == LinkTrust.Cluster || !IsBanned(peer))
            return false;

        Interlocked.Increment(ref _bannedHandshakes);
        return true;
    }

    /// <summary>Records a successful handshake. Returns false if the rules have changed during the handshake and now reject it.</summary>
    public bool TryAdmit(IByteStream stream, LinkHandshake handshake)
    {
        var credentials = new Credentials(handshake.Remote, handshake.ProvenSecretFingerprint, handshake.RemoteNames, stream.Trust);
        _admitted.AddOrUpdate(stream, credentials);
        return Accepts(credentials);
    }

    /// <summary>Whether the current rules reject a connection that was admitted earlier.</summary>
    public bool IsRevoked(IByteStream stream) => _admitted.TryGetValue(stream, out var credentials) && !Accepts(credentials);

    public void OnSecretMismatch(string remoteName)
    {
        Interlocked.Increment(ref _secretMismatches);
        _lastMismatch = new Mismatch(remoteName, Environment.TickCount64);
    }

    public void OnNameMismatch() => Interlocked.Increment(ref _nameMismatches);

    /// <summary>Applies new names, secrets and allowed peers. Returns the connections that the new rules reject.</summary>
    public IByteStream[] Reload(HyperTokenSettings rules)
    {
        _rules = rules;
        return Rejected();
    }

    /// <summary>Refuses strangers from now on, whoever dials, unless the peer is open. Returns their connections.</summary>
    public IByteStream[] RefuseStrangers()
    {
        _refusesStrangers = true;
        return Rejected();
    }

    private IByteStream[] Rejected() => [.. _admitted.Where(each => !Accepts(each.Value)).Select(each => each.Key)];

    private bool Accepts(Credentials credentials) =>
        Allows(credentials.Id) && (Secret?.Fingerprints.Contains(credentials.SecretFingerprint) ?? true)
        && Names.LinksWith(credentials.Names) && (credentials.Trust == LinkTrust.Cluster || AllowsOutsidePeers);

    private sealed record Credentials(PeerId Id, string? SecretFingerprint, NetworkNames Names, LinkTrust Trust);

    private sealed record Mismatch(string RemoteName, long At);
}
