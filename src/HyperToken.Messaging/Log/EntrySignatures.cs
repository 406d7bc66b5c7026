using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Log;

/// <summary>Makes up for the signatures that the peer has put off creating or verifying.</summary>
internal sealed class EntrySignatures(LogContext context)
{
    /// <summary>Null if this peer checks no signatures.</summary>
    public SignatureChecks? Checks { get; } = context.ChecksSignatures
        ? new SignatureChecks(context.PeerSettings.Signatures, new PeerCounters())
        : null;

    /// <summary>
    /// Creates or verifies an entry's signature if that step was deferred. Returns whether the file or another peer may get the entry.
    /// </summary>
    public bool TrySignOrVerify(LogEntry entry)
    {
        if (entry.IsOwnUnsigned)
        {
            entry.LateSignedBytes = context.Signer!.SignLate(entry.Envelopes().Single()).Bytes;
            entry.IsOwnUnsigned = false;
        }

        entry.IsUnverified = entry.IsUnverified && !entry.Envelopes().All(envelope => Checks!.IsGenuine(envelope, envelope.OpenAll()));
        if (entry.IsUnverified)
            context.Counters.Refused++;

        return !entry.IsUnverified;
    }
}
