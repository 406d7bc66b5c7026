using HyperToken.Overlay.Handlers;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>Encodes and decodes an <see cref="Outcome"/> on its way from a member to the dispatcher.</summary>
internal static class TaskResultCodec
{
    public static GroupTaskResult Of(ulong number, Outcome outcome) => new()
    {
        Number = number,
        IsConfirmed = outcome.Kind == OutcomeKind.Confirmed,
        WasDelivered = outcome.Kind is OutcomeKind.Abandoned or OutcomeKind.Failed or OutcomeKind.Parked,
        HasFailed = outcome.Kind == OutcomeKind.Failed,
        IsParked = outcome.Kind == OutcomeKind.Parked,
        IsUnreadable = outcome.Kind == OutcomeKind.Unreadable,
        Cause = outcome.Cause,
        PauseMillis = (uint)outcome.RetryDelay.TotalMilliseconds,
    };

    public static Outcome OutcomeOf(GroupTaskResult result) => result switch
    {
        { IsConfirmed: true } => Outcome.Confirmed,
        { IsParked: true } => new Outcome(OutcomeKind.Parked) { Cause = result.Cause },
        { HasFailed: true } =>
            new Outcome(OutcomeKind.Failed) { Cause = result.Cause, RetryDelay = TimeSpan.FromMilliseconds((long)result.PauseMillis) },
        { IsUnreadable: true } => Outcome.Unreadable,
        _ => result.WasDelivered ? Outcome.Abandoned : Outcome.Returned,
    };
}
