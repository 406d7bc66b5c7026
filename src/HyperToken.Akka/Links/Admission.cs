using System.Runtime.CompilerServices;
using HyperToken.Configuration;
using HyperToken.Links.Channels;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Links;

/// <summary>
/// Decides which peers may link to this peer. It records the id and the secret's fingerprint for each connection, because the rules can be
/// reloaded. Thread-safe.
/// </summary>
internal sealed class Admission(HyperTokenSettings settings)
{
    private static readonly TimeSpan RecentMismatchWindow = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<IByteChannel, Credentials> _admitted = [];
    private volatile HyperTokenSettings _rules = settings;
    private volatile Mismatch? _lastMismatch;
    private long _secretMismatches;

    public NetworkSecret? Secret => _rules.NetworkSecret;

    /// <summary>How many handshakes have failed because the two sides have different secrets.</summary>
    public long SecretMismatches => Interlocked.Read(ref _secretMismatches);

    /// <summary>The remote address of the latest secret mismatch, if it happened within the last minute.</summary>
    public string? RecentMismatchAddress =>
        _lastMismatch is { } last && Environment.TickCount64 - last.At < RecentMismatchWindow.TotalMilliseconds ? last.RemoteName : null;

    public bool Allows(PeerId peer) => _rules.AllowedPeers is var allowed && (allowed.Count == 0 || allowed.Contains(peer));

    /// <summary>Records a successful handshake. Returns false if the rules have changed during the handshake and now reject it.</summary>
    public bool TryAdmit(IByteChannel channel, LinkHandshake handshake)
    {
        var credentials = new Credentials(handshake.Remote, handshake.ProvenSecretFingerprint);
        _admitted.AddOrUpdate(channel, credentials);
        return Accepts(credentials);
    }

    /// <summary>Whether the current rules reject a connection that was admitted earlier.</summary>
    public bool IsRevoked(IByteChannel channel) => _admitted.TryGetValue(channel, out var credentials) && !Accepts(credentials);

    public void OnSecretMismatch(string remoteName)
    {
        Interlocked.Increment(ref _secretMismatches);
        _lastMismatch = new Mismatch(remoteName, Environment.TickCount64);
    }

    /// <summary>Applies new secrets and allowed peers. Returns the connections that the new rules reject.</summary>
    public IByteChannel[] Reload(HyperTokenSettings rules)
    {
        _rules = rules;
        return [.. _admitted.Where(each => !Accepts(each.Value)).Select(each => each.Key)];
    }

    private bool Accepts(Credentials credentials) =>
        Allows(credentials.Id) && (Secret?.Fingerprints.Contains(credentials.SecretFingerprint) ?? true);

    private sealed record Credentials(PeerId Id, string? SecretFingerprint);

    private sealed record Mismatch(string RemoteName, long At);
}
