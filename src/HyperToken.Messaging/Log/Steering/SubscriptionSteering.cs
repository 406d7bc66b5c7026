using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Carries out operators' requests, on whatever node they arrive. The node that runs a subscription retries and skips its messages. A
/// rewind or a deletion sends all nodes a new cursor, whose higher generation number overrides the old one. So it works whether the
/// subscription runs or not.
/// </summary>
internal sealed class SubscriptionSteering(
    LogContext context, SubscriptionSurvey survey, LocalSubscriptions local, CursorKeepers keepers, LogPartners partners,
    LogRequests requests, DurablePurges purges)
{
    /// <summary>
    /// How far the new cursor's version is set ahead, so that a running subscription cannot overtake it before it arrives. A group's
    /// version counts microseconds.
    /// </summary>
    private const ulong VersionLead = 60_000_000;

    private const string NoAnswer = "The node that runs the subscription has not answered. List the subscriptions to check the result.";

    public void Handle(SteeringRequest request)
    {
        if (request is PurgeTopic purge)
            purges.Begin(purge);
        else
            SurveyFor(request);
    }

    /// <summary>
    /// Responds to another node's log. That node may see and change only the subscriptions whose cursors it may keep. In a cluster, only
    /// members may change them.
    /// </summary>
    public void OnRequest(LogPeer from, LogMessage request)
    {
        if (request.ListSubscriptions is { } listing)
            requests.Answer(from, request, new LogMessage { Subscriptions = local.List(listing, name => keepers.MayAccess(name, from)) });
        else if (keepers.MayAccess(request.Steer.Name, from) && (from.ClusterAddress is not null || !context.IsClusterMember))
            requests.Answer(from, request, new LogMessage { Steered = local.RetryOrSkip(request.Steer) });
        else
            context.Counters.Refused++;
    }

    private void SurveyFor(SteeringRequest request) => survey.Begin(result =>
    {
        if (request is not SubscriptionRequest { Name: var name } about)
            request.Answer(result);
        else if (result.Subscriptions.FirstOrDefault(each => each.Info.Name.Equals(name)) is { } found)
            CarryOut(about, found);
        else if (LifeCycleText.OfSilence(result.Unresponsive) is { } silence)
            Refuse(request, $"No reachable node knows the {name.Describe()}, but {silence}.");
        else
            Refuse(request, $"No reachable node knows the {name.Describe()}.");
    });

    private void CarryOut(SubscriptionRequest request, SurveyedSubscription found)
    {
        // RunsHere refers to the node that has described the subscription: source, or this node if found.Source is null.
        var info = found.Info;
        var source = found.Source is { } id ? partners.Find(id) : null;
        switch (request)
        {
            case var _ when found.Source is not null && source is null:
                Refuse(request, NoAnswer);
                break;
            case ListFailedMessages:
                WarnOfDoubt(found, "The list of its failed messages may be out of date.");
                ReadFailed(request, source, request.Answer);
                break;
            case var _ when info.SeemsToRun:
                Refuse(request, $"The {info.Name.Describe()} seems to run on a node that is unreachable.");
                break;
            case RetryOrSkipMessages when found.Doubt is { } doubt:
                Refuse(request, $"No reachable node runs the {info.Name.Describe()}, but {doubt}. Try again when all nodes respond.");
                break;
            case ReplaceCursor { IsForced: false } when found.Doubt is { } doubt:
                Refuse(request, $"No reachable node runs the {info.Name.Describe()}, but {doubt}. Try again when all nodes respond, "
                    + "or add --force (force: true) to risk the messages that it has not confirmed.");
                break;
            case RetryOrSkipMessages when !info.RunsHere:
                Refuse(request, $"The {info.Name.Describe()} has no subscriber. Start one, and try again.");
                break;
            case RetryOrSkipMessages retryOrSkip:
                RetryOrSkip(retryOrSkip, source);
                break;
            case DeleteSubscription when info.RunsHere && info.State != (uint)SubscriptionState.NoSubscriber:
                Refuse(request, $"The {info.Name.Describe()} has a subscriber on {found.SourceName}. Stop the subscriber first.");
                break;
            case DeleteSubscription:
                Replace(request, found, since: context.Now);
                break;
            case RewindSubscription rewind:
                ReadFailed(request, source, messages => Rewind(rewind, found, messages));
                break;
        }
    }

    private void ReadFailed(SubscriptionRequest request, LogPeer? source, Action<FailedMessage[]> onRead) =>
        survey.Read(source, request.Name, list =>
    {
        if (list is null)
            Refuse(request, NoAnswer);
        else
            onRead([.. list.Messages]);
    });

    private void RetryOrSkip(RetryOrSkipMessages request, LogPeer? source)
    {
        var steer = new Steer { Name = request.Name, IsRetry = request.IsRetry };
        if (request.Id is { } id)
            steer.Id = id;

        if (source is null)
            OnSteered(local.RetryOrSkip(steer));
        else
            requests.Ask(source, new LogMessage { Steer = steer }, answer => OnSteered(answer?.Steered));

        void OnSteered(uint? count) => request.Answer(count switch
        {
            null => new SteeringRefused(NoAnswer),
            0 when steer.HasId =>
                new SteeringRefused($"The {steer.Name.Describe()} has no unconfirmed message {ObjectStamp.FormatId(steer.Id)}."),
            _ => (int)count,
        });
    }

    private void Rewind(RewindSubscription request, SurveyedSubscription found, FailedMessage[] failed)
    {
        var since = Instant.Max(Instant.Zero, Instant.Min(context.Now, context.Now - request.Lookback));
        if (failed.Count(message => message.IsParked && message.PublishedAt < since.Micros) is > 0 and var parked)
            Refuse(request, $"That could drop {parked} parked messages of the {request.Name.Describe()}. Retry or skip them first.");
        else if (found.Info.KeepsUnhandled && !request.IsForced)
            Refuse(request, $"That could drop messages that the {request.Name.Describe()} keeps for a handler. Add the handler first, "
                + "or add --force (force: true).");
        else
            Replace(request, found, since);
    }

    private void Replace(SubscriptionRequest request, SurveyedSubscription found, Instant since)
    {
        WarnOfDoubt(found, "Its cursor is replaced all the same, so it may lose messages that it has not confirmed.");
        var info = found.Info;
        var cursor = new Cursor
        {
            Name = info.Name,
            Created = info.Cursor.Created,
            Version = Math.Min(Math.Max(info.Cursor.Version, (ulong)context.Now.Micros) + VersionLead, long.MaxValue / 2),
            Generation = info.Cursor.Generation + 1,
            Since = since.Micros,
            Saved = context.Now.Micros,
            HasStarts = true, // Identifies the current cursor format.
            IsDeleted = request is DeleteSubscription,
            IsRewound = request is RewindSubscription,

            // The cursor has no delivery limits, so any message may have been delivered before.
            MarkUntil = long.MaxValue,
        };
        keepers.Replace(cursor, [.. survey.Peers], allAccepted => request.Answer(allAccepted ? null : new SteeringRefused(
            "Not every node has accepted the new cursor. List the subscriptions to check the result, or try again.")));
    }

    private void WarnOfDoubt(SurveyedSubscription found, string consequence)
    {
        if (found.Doubt is { } doubt)
        {
            var name = found.Info.Name.Describe();
            context.Warn($"{name} {consequence}", $"The state of the {name} is unknown: {doubt}. {consequence}");
        }
    }

    private static void Refuse(SteeringRequest request, string reason) => request.Answer(new SteeringRefused(reason));
}
