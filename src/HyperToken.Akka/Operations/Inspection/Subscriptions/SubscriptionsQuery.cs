using HyperToken.Common.UserInput;
using HyperToken.Inspection;
using HyperToken.Messaging.Payloads;
using HyperToken.Topics;

namespace HyperToken.Operations;

/// <summary>
/// Runs a <see cref="SubscriptionCommand"/>. <see cref="AnswerAsync"/> only lists, because applications may offer their queries to anybody.
/// The admin endpoint and Petabridge.Cmd call <see cref="RunAsync"/> once they have checked the permission for a change.
/// </summary>
internal sealed class SubscriptionsQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public const string QueryName = "subscriptions";

    private const int MaxRows = 1000;

    private readonly SubscriptionAdmin _admin = new(peer, reader: null);

    public string Name => QueryName;

    public string Does => "the named subscriptions and groups of all nodes";

    public bool AsksOthers => true;

    public Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? RunAsync(SubscriptionCommand.Of(SubscriptionVerb.List, parameter: static _ => ""), stop)
        : throw new InspectionException($"'{argument}' is not a verb here; 'hypertoken {Name}' has {SubscriptionVerb.Names}.");

    /// <returns>A record for System.Text.Json.</returns>
    /// <exception cref="InspectionException">The arguments are invalid, or the command was rejected.</exception>
    public async Task<object> RunAsync(SubscriptionCommand command, CancellationToken stop)
    {
        var now = peer.Extension.Clock.WallClock.GetUtcNow();
        if (command.FindError(now) is { } mistake)
            throw new InspectionException(mistake);

        try
        {
            if (command.Verb == SubscriptionVerb.Purge)
            {
                var purged = await _admin.PurgeWithSilentNodesAsync(command.Name).ConfigureAwait(false);
                return new PurgeView(command.Name, purged.Count).WithWarning(purged.Warning, purged.SilentNodes);
            }

            var (all, silentNodes) = await _admin.ListWithSilentNodesAsync().ConfigureAwait(false);
            if (command.Verb != SubscriptionVerb.List)
                return await ChooseAndRunAsync(all, silentNodes, command, now, stop).ConfigureAwait(false);

            var listed = SubscriptionSelector.Filter(all, command);
            return new SubscriptionsView(
                peer.Id.ToString(),
                [.. listed.Take(MaxRows).Select(SubscriptionLine.Of)],
                Math.Max(0, listed.Length - MaxRows),
                silentNodes);
        }
        catch (InvalidOperationException refused) when (refused.GetType() == typeof(InvalidOperationException))
        {
            // SubscriptionAdmin rejects a request with exactly this type. A subclass, such as ObjectDisposedException, is a real failure.
            throw new InspectionException(refused.Message);
        }
    }

    private async Task<VerbView> ChooseAndRunAsync(
        IReadOnlyList<SubscriptionStatus> all, IReadOnlyList<string> silentNodes, SubscriptionCommand command, DateTimeOffset now,
        CancellationToken stop)
    {
        var chosen = SubscriptionSelector.Choose(all, silentNodes, command);
        var warning = SubscriptionSelector.WarningAbout(chosen, silentNodes, command);
        try
        {
            var view = await RunOnAsync(chosen.Id, command, now, stop).ConfigureAwait(false);
            return view.WithWarning(warning, silentNodes);
        }
        catch (InspectionException notFound) when (warning is not null)
        {
            throw new InspectionException($"{notFound.Message} {warning}");
        }
    }

    private async Task<VerbView> RunOnAsync(
        SubscriptionId subscription, SubscriptionCommand command, DateTimeOffset now, CancellationToken stop)
    {
        var verb = command.Verb;
        var name = SubscriptionSelector.Describe(subscription);
        stop.ThrowIfCancellationRequested();
        if (verb == SubscriptionVerb.Failed)
            return new FailedView(name, [.. (await _admin.FailedAsync(subscription).ConfigureAwait(false)).Select(FailedLine.Of)]);
        if (verb == SubscriptionVerb.Show)
            return FailedMessageView.Of(name, await FindAsync(subscription, command.Value).ConfigureAwait(false));
        if (verb == SubscriptionVerb.Retry || verb == SubscriptionVerb.Skip)
        {
            var (count, id) = await RetryOrSkipAsync(subscription, command, stop).ConfigureAwait(false);
            return verb == SubscriptionVerb.Retry
                ? new ChangeView(name) { Retried = count, Id = id }
                : new ChangeView(name) { Skipped = count, Id = id };
        }

        if (verb == SubscriptionVerb.Rewind)
        {
            var time = PastTime.TryParse(command.Value, now)!.Value;
            await _admin.RewindAsync(subscription, time, command.IsForced).ConfigureAwait(false);
            return new ChangeView(name) { RewoundTo = ViewFormat.Of(time) };
        }

        await _admin.DeleteAsync(subscription, command.IsForced).ConfigureAwait(false);
        return new ChangeView(name) { Deleted = true, Note = DescribeWhatStays(subscription) };
    }

    private string? DescribeWhatStays(SubscriptionId deleted)
    {
        var read = deleted.IsPattern ? TopicOrPattern.OfPattern(deleted.Topic) : deleted.Topic;
        return peer.Log.Settings.DurableTopics.FirstOrDefault(each => each.IsReadBy(read)) is { Name: var topic }
            ? $"The durable topic keeps its messages for the next subscription. To drop them: hypertoken {Name} purge '{topic}'"
            : null;
    }

    private async Task<(int Count, string? Id)> RetryOrSkipAsync(
        SubscriptionId subscription, SubscriptionCommand command, CancellationToken stop)
    {
        var isRetry = command.Verb == SubscriptionVerb.Retry;
        if (command.IsForAllParked)
        {
            var change = isRetry ? _admin.RetryParkedAsync(subscription) : _admin.SkipParkedAsync(subscription);
            return (await change.ConfigureAwait(false), null);
        }

        // A whole id can also skip a message whose handler hangs, and which has not failed yet.
        var id = !isRetry && command.Value.Length == SubscriptionCommand.IdLength
            ? command.Value.ToLowerInvariant()
            : (await FindAsync(subscription, command.Value).ConfigureAwait(false)).Id;
        stop.ThrowIfCancellationRequested();
        await (isRetry ? _admin.RetryAsync(subscription, id) : _admin.SkipAsync(subscription, id)).ConfigureAwait(false);
        return (1, id);
    }

    private async Task<FailedDelivery> FindAsync(SubscriptionId subscription, string digits) =>
        SubscriptionSelector.Choose(await _admin.FailedAsync(subscription).ConfigureAwait(false), subscription, digits);
}
