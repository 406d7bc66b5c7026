using System.Buffers;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using HyperToken.Topics;

namespace HyperToken.Operations;

/// <summary>The answer to <c>hypertoken subscriptions list</c>.</summary>
/// <param name="Id">The peer that answers.</param>
/// <param name="Subscriptions">The subscriptions and groups, by topic and name.</param>
/// <param name="More">The number of rows that are left out.</param>
/// <param name="SilentNodes">The nodes that have not answered.</param>
internal sealed record SubscriptionsView(
    string Id, IReadOnlyList<SubscriptionLine> Subscriptions, int More, IReadOnlyList<string> SilentNodes);

/// <summary>Shows a subscription or a group. <see cref="SubscriptionStatus"/> explains the figures.</summary>
/// <remarks><c>Key</c> is a short hash that an operator can type in place of an ambiguous name.</remarks>
internal sealed record SubscriptionLine(
    string Key, string Name, string Kind, string? Topic, string? Node, string State, long Behind, double DelayMs, int Failing, int Parked)
{
    public static SubscriptionLine Of(SubscriptionStatus status) => new(
        SubscriptionSelector.ShortHashOf(status.Id), status.Id.Name, status.Id.IsGroup ? "group" : "named",
        status.Id.Topic.Length > 0 ? status.Id.Topic : null, SubscriptionSelector.NodeOf(status),
        !status.HasSubscriber ? "noSubscriber" : status.IsStalled ? "stalled" : status.IsStuck ? "stuck" : "running",
        status.Behind, Math.Round(status.Delay.TotalMilliseconds), status.Failing, status.Parked);
}

/// <summary>The answer to a verb other than <c>list</c>. Its two fields appear only if a node has not answered.</summary>
internal closed record VerbView
{
    /// <summary>Says what is unknown because of the <see cref="SilentNodes"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SilentNodes { get; init; }

    public VerbView WithWarning(string? warning, IReadOnlyList<string> silentNodes) =>
        warning is null ? this : this with { Warning = warning, SilentNodes = silentNodes };
}

/// <summary>The answer to <c>failed</c>.</summary>
internal sealed record FailedView(string Subscription, IReadOnlyList<FailedLine> Messages) : VerbView;

/// <summary>Shows a failed message without its content. <see cref="FailedDelivery"/> explains the fields.</summary>
internal sealed record FailedLine(string Id, string State, int Attempts, string? PublishedAt, string? Type, string Cause)
{
    public static FailedLine Of(FailedDelivery failed) => new(
        failed.Id, failed.IsParked ? "parked" : "failing", failed.Attempts, failed.PublishedAt is { } time ? ViewFormat.Of(time) : null,
        failed.MessageType, failed.Cause);
}

/// <summary>The answer to <c>show</c>.</summary>
internal sealed record FailedMessageView(
    string Subscription,
    string Id, string State, int Attempts, string Cause, string? PublishedAt, string? Topic, string? Type, int? Bytes) : VerbView
{
    /// <summary>Says why content is missing, if any is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; init; }

    /// <summary>The content, if it is text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Text { get; init; }

    /// <summary>The content, if it is not text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Base64 { get; init; }

    public static FailedMessageView Of(string subscription, FailedDelivery failed)
    {
        var line = FailedLine.Of(failed);
        var view = new FailedMessageView(
            subscription, line.Id, line.State, line.Attempts, line.Cause, line.PublishedAt, failed.Topic, line.Type, Bytes: null);
        var isContentUnavailable = failed.PublishedAt is null;
        if (isContentUnavailable)
            return view with
            {
                Note = "The content is available only while the subscription runs. 'hypertoken log' finds the id in a file. "
                    + "A running subscription may leave it in the log until the retry.",
            };

        var isCut = failed.Content.Length < failed.ContentLength;
        var text = TextOf(failed.Content.Span, isCut);
        return view with
        {
            Bytes = failed.ContentLength,
            Note = isCut ? $"These are the first {failed.Content.Length} bytes. 'hypertoken log' finds the whole message in a file." : null,
            Text = text,
            Base64 = text is null ? failed.Content.ToArray() : null,
        };
    }

    /// <summary>Decodes UTF-8, or returns null if the bytes are invalid. Truncated content may end in the middle of a character.</summary>
    private static string? TextOf(ReadOnlySpan<byte> content, bool isCut)
    {
        var text = new char[content.Length];
        var status = Utf8.ToUtf16(content, text, out _, out var length, replaceInvalidSequences: false, isFinalBlock: !isCut);
        return status is OperationStatus.Done or OperationStatus.NeedMoreData ? new string(text, 0, length) : null;
    }
}

/// <summary>The answer to <c>retry</c>, <c>skip</c>, <c>rewind</c> or <c>delete</c>. Each sets only its own fields.</summary>
internal sealed record ChangeView(string Subscription) : VerbView
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Retried { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Skipped { get; init; }

    /// <summary>The message's full id, if the command named a single message.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Id { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RewoundTo { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Deleted { get; init; }

    /// <summary>Says that a deletion has left the messages in place, if it has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; init; }
}

/// <summary>The answer to <c>purge</c>.</summary>
internal sealed record PurgeView(string Topic, long Purged) : VerbView;
