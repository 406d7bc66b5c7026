using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>Encodes and decodes an <see cref="Outcome"/> on its way from a member to the dispatcher.</summary>
internal static class TaskResultCodec
{
    public static GroupTaskResult Of(ulong number, Outcome outcome) => new()
    {
        Number = number,
        IsConfirmed = outcome.Kind is OutcomeKind.Confirmed or OutcomeKind.Unwanted,
        IsUnwanted = outcome.Kind == OutcomeKind.Unwanted,
        TypesId = outcome.TypesId,
        WasDelivered = outcome.Kind is OutcomeKind.Abandoned or OutcomeKind.Failed or OutcomeKind.Parked,
        HasFailed = outcome.Kind == OutcomeKind.Failed,
        IsParked = outcome.Kind == OutcomeKind.Parked,
        IsUnreadable = outcome.Kind == OutcomeKind.Unreadable,
        IsError = outcome.IsError,
        HasAttemptLimit = outcome.HasAttemptLimit,
        Hangs = outcome.Kind == OutcomeKind.Hangs,
        SingleRunBegins = outcome.Kind == OutcomeKind.SingleRunBegins,
        IsLastAttempt = outcome.IsLastAttempt,
        SingleRunEnded = outcome.Kind == OutcomeKind.SingleRunEnded,
        Cause = outcome.Cause,
        PauseMillis = (uint)outcome.RetryDelay.TotalMilliseconds,
    };

    public static Outcome OutcomeOf(GroupTaskResult result) => result switch
    {
        { IsUnwanted: true } => new Outcome(OutcomeKind.Unwanted) { TypesId = result.TypesId },
        { IsConfirmed: true } => Outcome.Confirmed,
        { IsParked: true } or { HasFailed: true } => new Outcome(result.IsParked ? OutcomeKind.Parked : OutcomeKind.Failed)
        {
            Cause = result.Cause,
            RetryDelay = TimeSpan.FromMilliseconds((long)result.PauseMillis),
            IsError = result.IsError,
            HasAttemptLimit = result.HasAttemptLimit,
        },
        { Hangs: true } => new Outcome(OutcomeKind.Hangs),
        { SingleRunBegins: true } => new Outcome(OutcomeKind.SingleRunBegins) { IsLastAttempt = result.IsLastAttempt },
        { SingleRunEnded: true } => new Outcome(OutcomeKind.SingleRunEnded),
        { IsUnreadable: true } => Outcome.Unreadable,
        _ => result.WasDelivered ? Outcome.Abandoned : Outcome.Returned,
    };
}
