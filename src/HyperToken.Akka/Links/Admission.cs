using System.Runtime.CompilerServices;
using HyperToken.Configuration;
using HyperToken.Links.Channels;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Links;

/// <summary>
/// Decides which peers may link to this peer. It records the id and secret of each connection, because the rules can be reloaded.
/// Thread-safe.
/// </summary>
internal sealed class Admission(HyperTokenSettings settings)
{
    private static readonly TimeSpan RefusalIsNews = TimeSpan.FromMinutes(1);

    private readonly ConditionalWeakTable<IByteChannel, Guest> _guests = [];
    private volatile HyperTokenSettings _rules = settings;
    private volatile Refusal? _lastRefusal;
    private long _otherSecrets;

    public NetworkSecret? Secret => _rules.NetworkSecret;

    /// <summary>How many handshakes have failed because the two sides have different secrets.</summary>
    public long OtherSecrets => Interlocked.Read(ref _otherSecrets);

    /// <summary>The remote address of the latest secret mismatch, if it happened within the last minute.</summary>
    public string? RecentOtherSecret => _lastRefusal is { } last && Environment.TickCount64 - last.At < RefusalIsNews.TotalMilliseconds ? last.RemoteName : null;

    public bool Allows(PeerId peer) => _rules.AllowedPeers is var allowed && (allowed.Count == 0 || allowed.Contains(peer));

    /// <summary>Records a successful handshake. Returns false if the rules have changed during the handshake and now reject it.</summary>
    public bool TryAdmit(IByteChannel channel, LinkHandshake handshake)
    {
        var guest = new Guest(handshake.Remote, handshake.ProvenSecret);
        _guests.AddOrUpdate(channel, guest);
        return IsWelcome(guest);
    }

    /// <summary>Whether the current rules reject a connection that was admitted earlier.</summary>
    public bool IsRevoked(IByteChannel channel) => _guests.TryGetValue(channel, out var guest) && !IsWelcome(guest);

    public void OnOtherSecret(string remoteName)
    {
        Interlocked.Increment(ref _otherSecrets);
        _lastRefusal = new Refusal(remoteName, Environment.TickCount64);
    }

    /// <summary>Applies new secrets and allowed peers. Returns the connections that the new rules reject.</summary>
    public IByteChannel[] Reload(HyperTokenSettings rules)
    {
        _rules = rules;
        return [.. _guests.Where(each => !IsWelcome(each.Value)).Select(each => each.Key)];
    }

    private bool IsWelcome(Guest guest) => Allows(guest.Id) && (Secret?.Fingerprints.Contains(guest.Secret) ?? true);

    private sealed record Guest(PeerId Id, string? Secret);

    private sealed record Refusal(string RemoteName, long At);
}
