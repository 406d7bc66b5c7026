using System.Runtime.CompilerServices;
using HyperToken.Configuration;
using HyperToken.Links.Channels;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Links;

/// <summary>Says who may link to a peer. It remembers who came in with which secret, because the rules may change. Any thread may use it.</summary>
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

    /// <summary>The address of the last of these, if that was within a minute.</summary>
    public string? RecentOtherSecret => _lastRefusal is { } last && Environment.TickCount64 - last.At < RefusalIsNews.TotalMilliseconds ? last.RemoteName : null;

    public bool Allows(PeerId peer) => _rules.AllowedPeers is var allowed && (allowed.Count == 0 || allowed.Contains(peer));

    /// <summary>Notes a successful handshake. Returns false if the rules have changed against it meanwhile.</summary>
    public bool TryAdmit(IByteChannel channel, LinkHandshake handshake)
    {
        var guest = new Guest(handshake.Remote, handshake.ProvenSecret);
        _guests.AddOrUpdate(channel, guest);
        return IsWelcome(guest);
    }

    /// <summary>Whether a connection was admitted, but would no longer be.</summary>
    public bool IsRevoked(IByteChannel channel) => _guests.TryGetValue(channel, out var guest) && !IsWelcome(guest);

    public void OnOtherSecret(string remoteName)
    {
        Interlocked.Increment(ref _otherSecrets);
        _lastRefusal = new Refusal(remoteName, Environment.TickCount64);
    }

    /// <summary>Follows the secrets and allowed peers of other settings. Returns the connections that would no longer get in.</summary>
    public IByteChannel[] Reload(HyperTokenSettings rules)
    {
        _rules = rules;
        return [.. _guests.Where(each => !IsWelcome(each.Value)).Select(each => each.Key)];
    }

    private bool IsWelcome(Guest guest) => Allows(guest.Id) && (Secret?.Fingerprints.Contains(guest.Secret) ?? true);

    private sealed record Guest(PeerId Id, string? Secret);

    private sealed record Refusal(string RemoteName, long At);
}
