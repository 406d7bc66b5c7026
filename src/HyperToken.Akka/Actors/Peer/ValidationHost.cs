using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Acts on the signals of <see cref="BroadcastFilter"/> and <see cref="DirectFilter"/>, inside the peer's actor.</summary>
internal sealed class ValidationHost(
    string peerName, ValidationSettings settings, ValidatorLoop? validator, PeerProtocols protocols, IActorRef self, LimitLog limitLog,
    ILoggingAdapter log)
{
    /// <summary>Each mute is logged, unless new ids come so fast that they would fill the log.</summary>
    private const int MaxMutesAtOnce = 100;

    private const string Section = "hypertoken.broadcast.validation";

    private WarningLimit MuteWarnings => field ??= new WarningLimit(TimeProvider.System, MaxMutesAtOnce);

    public void Handle(PeerSignal signal)
    {
        if (signal is ValidationWanted request)
            validator!.Post(request, self);
        else if (signal is BroadcastsDeclined declined)
            OnDeclined(declined);
        else if (signal is DirectMessageUndecided undecided)
            WarnOfLimit(undecided.Cause, "so a direct message was dropped, and its sender told", "so direct messages are dropped");
        else if (signal is AuthorMuted muted && MuteWarnings.TryAcquire(nameof(AuthorMuted)))
            Report(muted);
    }

    private void OnDeclined(BroadcastsDeclined declined)
    {
        foreach (var placeholder in declined.Placeholders)
            protocols.OnDelivered(new DeliveredMessage(placeholder, Hops: 1));

        WarnOfLimit(declined.Cause, "and will be asked again", "so broadcasts are late or reported as missed");
    }

    private void WarnOfLimit(ValidationOutcome cause, string afterTimeout, string afterOverflow)
    {
        if (cause == ValidationOutcome.TimedOut)
            limitLog.WarnOfLimit($"{Section}.timeout", $"the validator has given no verdict in time, {afterTimeout}");
        else if (cause == ValidationOutcome.Overflow)
            limitLog.WarnOfLimit($"{Section}.max-waiting", $"the validator cannot keep up, {afterOverflow}");
    }

    private void Report(AuthorMuted muted)
    {
        var (origin, clientId) = muted.Author;
        var who = clientId is null ? $"peer {origin}" : $"client {clientId} of relay {origin}";
        log.Warning(
            "Peer {Peer} mutes {Author} for {Seconds} s for the type {Type}, because the validator has rejected too many broadcasts "
            + "{Source}. The last: {Reason}",
            peerName, who.ReplaceLineEndings(" "), settings.MuteFor.TotalSeconds, muted.Type.ReplaceLineEndings(" "),
            muted.IsOnProbation ? "from its address" : "of that type", muted.Reason.ReplaceLineEndings(" "));
    }
}
