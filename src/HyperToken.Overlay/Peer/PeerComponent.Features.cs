using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <content>
/// The peer's features. A new one needs a property like <see cref="Claims"/>, a line in <see cref="FeatureOf"/>, and one in
/// <see cref="ConcernsFeatures"/> if it wants a signal that is left out there.
/// </content>
public sealed partial class PeerComponent
{
    private readonly BroadcastRouter _broadcasts;
    private readonly RepairExchange _repair;
    private readonly DirectRouter _routes;
    private readonly RecordExchange _records;

    // These start on first use, because most simulated peers never need them.
    private ChunkSender? _sender;
    private ClaimExchange? _claims;

    private IPeerFeature[] _features;

    // Null if it may have changed. In a quiet network most frames are pings and lookups, which do not change it.
    private Instant? _featuresDue;

    private ChunkSender Sender => _sender ??= Start(new ChunkSender(_settings.Broadcast, _routes, _records));

    private ClaimExchange Claims =>
        _claims ??= Start(new ClaimExchange(Self.Id, _settings.Claims, _lookups, Counters, BroadcastConflict) { TimeOrigin = TimeOrigin });

    private Instant FeaturesDue => _featuresDue ??= EarliestOfFeatures();

    private IPeerFeature? FeatureOf(Frame frame) => frame switch
    {
        BroadcastFrame or AckFrame or OfferFrame or HaveFrame or WantFrame or ServeFrame or DoneFrame => _broadcasts,
        DigestFrame or FetchFrame => _repair,
        RouteFrame or RouteResultFrame => _routes,
        StoreFrame or StoreReplyFrame or FindRecordFrame or FindRecordReplyFrame => _records,
        KeepClaimFrame or FindClaimsFrame or KeptClaimsFrame or ClaimDigestFrame => Claims,
        _ => null,
    };

    private void OnLeafLocated(LocateResult located, Turn turn)
    {
        turn.Signal(new LeafLocated(located));
        _routes.OnLeafLocated(located, turn);
        _sender?.OnLeafLocated(located, turn);
    }

    private void OnConflict(EnvelopeBody broadcast, Turn turn) => Claims.OnConflict(broadcast, turn);

    private void BroadcastConflict(byte[] payload, Turn turn)
    {
        if (payload.Length <= _settings.Broadcast.MaxPayloadBytes)
            Broadcast(ClaimConflict.MessageType, payload, turn.Now, turn.Output);
        else
            Counters.ClaimConflictsUntold++;
    }

    private TFeature Start<TFeature>(TFeature feature)
        where TFeature : IPeerFeature
    {
        _features = [.. _features, feature];
        return feature;
    }

    /// <summary>
    /// Leaves out the signals that joining raises by the hundred, so that the features' deadlines need not be computed again. Only claims
    /// want to hear of new contacts and links.
    /// </summary>
    private bool ConcernsFeatures(PeerSignal signal) => signal switch
    {
        SnapshotPublished or TableSettled or LookupCompleted { Purpose: LookupPurpose.Maintenance } => false,
        ContactAdded or LinkOpened => _claims is not null,
        _ => true,
    };

    private void SignalFeatures(PeerSignal signal, Turn turn)
    {
        _featuresDue = null;
        if (signal is SendFailed { Frame: { } frame } failed)
            FeatureOf(frame)?.OnSendFailed(failed.Contact, frame, turn);

        foreach (var feature in _features)
            feature.OnSignal(signal, turn);
    }

    private void AdvanceFeatures(Turn turn)
    {
        if (_featuresDue > turn.Now)
            return;

        _featuresDue = null;
        _signer?.Advance(turn.Now, turn.Output);
        foreach (var feature in _features)
            feature.Advance(turn);

        _broadcasts.ReportDistrusted(turn);
    }

    private Instant EarliestOfFeatures()
    {
        var earliest = _signer?.NextDeadline ?? Instant.Never;
        foreach (var feature in _features)
            earliest = Instant.Min(earliest, feature.NextDeadline);

        return earliest;
    }
}
