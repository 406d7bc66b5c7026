using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Wire;

/// <summary>A request or a response between the logs of two peers.</summary>
internal sealed record LogFrame(LogMessage Message) : ProtocolFrame
{
    /// <summary>
    /// The maximum number of heads (descriptions of streams) or sequence numbers in a frame. That many fit the smallest frame limit that a
    /// peer may set.
    /// </summary>
    public const int MaxItems = 512;

    /// <summary>The maximum number of heads, and of ranges, in a leaving node's hand-over of its log.</summary>
    public const int MaxHandOverItems = MaxItems / 2;

    /// <summary>The maximum number of peers with a log file that one frame lists.</summary>
    public const int MaxPeersWithFile = 8;

    /// <summary>The maximum number of gaps in one cursor.</summary>
    public const int MaxGaps = 64;

    /// <summary>The maximum number of handled types in one cursor, and of unhandled ones.</summary>
    public const int MaxTypes = 512;

    /// <summary>The maximum number of vacant cursors that one frame lists.</summary>
    public const int MaxVacantCursors = 64;

    /// <summary>The maximum number of merged lineages in <c>Cursor.Absorbed</c>; see <c>CursorLineage</c>.</summary>
    public const int MaxMergedLineages = 16;

    /// <summary>The maximum length of the name of a node, a topic or a subscription.</summary>
    public const int MaxNameLength = 256;

    /// <summary>The maximum number of durable topics, and the length of a name. A greeting with that many fits into any frame.</summary>
    public const int MaxDurableTopics = HelloFrame.MaxAnnouncements, MaxDurableNameLength = HelloFrame.MaxAnnouncementLength;

    public static readonly TimeSpan MaxWaitForFiles = TimeSpan.FromHours(1);

    public const int MaxReplicas = 9;

    public override FrameKind Kind => MessagingWire.Log;

    public override IMessage Content => Message;

    /// <summary>
    /// Wraps a message in a frame. Returns null if a field is out of range. A request of an unknown kind is valid, and stays unanswered.
    /// </summary>
    public static LogFrame? FromMessage(LogMessage message) => IsValid(message) ? new LogFrame(message) : null;

    public static bool IsDurableName(string name) => name.Length is > 0 and <= MaxDurableNameLength;

    public static bool IsValid(Cursor cursor) =>
        IsValid(cursor.Name)
        && cursor is { Since: >= 0, Created: >= 0, Saved: >= 0, Version: <= long.MaxValue, Absorbed.Count: <= MaxMergedLineages }
        && cursor.Streams.DistinctBy(each => each.Stream).Count() == cursor.Streams.Count
        && cursor.Streams.All(
            each => IsValidPosition(
                each.Stream, each.Read | each.Skipped | each.DeliveryLimit | each.Start | each.ResumeAfter | each.ResumeTo)
                && AreRanges(each.Done) && AreRanges(each.Unreadable) && AreRanges(each.Unhandled)
                && each.DurableTopic.Length <= MaxDurableNameLength
                && each.DoneSteps.Count % 2 == 0 && (each.DoneSteps.Count == 0 || each.Done.Count > 0)
                && each.DoneSteps.Sum(step => (decimal)step) + each.Done.LastOrDefault() <= long.MaxValue
                && each.Failures.All(failure => failure is { Attempts: >= 0 and < int.MaxValue / 2, At: >= 0 }))
        && cursor is { HandledTypes.Count: <= MaxTypes, UnhandledTypes.Count: <= MaxTypes }
        && cursor.UnhandledTypes.All(type => type is { Stream.Length: 0 or StreamId.Size, Number: <= long.MaxValue })
        && cursor.Gaps.Count <= MaxGaps
        && cursor.Gaps.All(gap => gap.Publisher.Length is 0 or PeerId.Size && gap.First <= gap.Last && gap.Last <= long.MaxValue);

    public static bool IsValid(ForeignRanges ranges) =>
        ranges.ByTopic.All(each => each.Key.Length <= MaxNameLength && AreRanges(each.Value.Numbers));

    public static bool IsValid(StreamCopy? copy) =>
        copy is { Head: { } head } && IsValid(head) && AreRanges(copy.Held) && AreRanges(copy.Released)
        && AreRanges(copy.Obsolete) && copy.Confirmations.All(each => AreRanges(each.Finished));

    public static bool IsValid(RetiredStream? retired) => retired is { Stream.Length: StreamId.Size } && AreRanges(retired.Obsolete);

    private static bool IsValid(LogMessage message) => message switch
    {
        { ListHeads: { } list } => list.Node.Length <= MaxNameLength,
        { Heads: { } list } => list is { Heads.Count: <= MaxItems, Files.Count: <= MaxPeersWithFile, Running.Length: 0 or StreamId.Size }
            && list.Heads.All(IsValid),
        { HandOver: { } offer } => offer is { Heads.Count: <= MaxHandOverItems, Ranges.Count: <= MaxHandOverItems }
            && offer.Heads.All(IsValid) && offer.Ranges.All(range => IsValidPosition(range.Stream, range.First | range.Last)),
        { Read: { } read } => IsValidPosition(read.Stream, read.First | read.Last),

        // Rest counts the bytes of an entry that did not fit. Such an entry must be alone on its page, with some of its content.
        { Page: { } page } => page.LeftOut <= long.MaxValue && (page.Rest == 0 || page.Entries is [{ Content.IsEmpty: false }])
            && (page.Evicted is null || IsValid(page.Evicted)),
        { FindCursor: { } name } => IsValid(name),
        { KeepCursor: { } cursor } => IsValid(cursor),
        { Kept.Cursor: { } cursor } => IsValid(cursor),
        { Kept: { } kept } =>
            kept.Vacant.Count <= MaxVacantCursors && kept.Vacant.All(each => each is { Node.Length: <= MaxNameLength, Saved: >= 0 }),
        { CheckDisk: { } check } => check.Numbers.Count is > 0 and <= MaxItems && IsValidPosition(check.Stream, check.Numbers.Max()),
        { Subscriptions: { } list } => list.Subscriptions.All(each => IsValid(each.Name)
            && each is
            {
                Cursor: { Created: >= 0, Version: <= long.MaxValue },
                DelayMillis: >= 0 and < long.MaxValue / TimeSpan.TicksPerMillisecond
            }),

        // An operator's request to retry or skip a subscription's failed messages.
        { Steer: { } steer } => IsValid(steer.Name),
        { MemberGreeting.Profile: { } profile } =>
            profile is { Name.Length: <= MaxNameLength, Topics.Count: <= MaxDurableTopics } && profile.Topics.All(IsValid),
        { Inventory: { } inventory } => inventory.Role is not null && inventory.Streams.All(IsValid) && inventory.Retired.All(IsValid),
        { Receipt: { } receipt } => receipt.Settled.All(each => each.Stream.Length == StreamId.Size && AreRanges(each.Numbers)),
        { Append: { } append } => append is { Stream.Length: StreamId.Size, Page.Entries.Count: > 0 },
        { ProxyCalls: { } batch } => IsDurableName(batch.Topic) && batch.Calls.Count is > 0 and <= MaxItems
            && batch.Calls.All(call => call.Files <= MaxPeersWithFile && call.LimitMillis <= MaxWaitForFiles.TotalMilliseconds),
        _ => true,
    };

    private static bool IsValid(DeclaredTopic topic) => topic is
    {
        Name.Length: > 0 and <= MaxDurableNameLength,
        Replicas: > 0 and <= MaxReplicas,
        Copies: > 0 and <= MaxReplicas,
        KeepForMillis: >= 0 and < 1L << 40,
        KeepBytes: >= 0 and < 1L << 50,
        MinCopies: >= 0,
    } && topic.MinCopies <= topic.Copies;

    private static bool IsValid(Head head) => IsValidPosition(head.Stream, head.Last) && head.Publisher.Length is 0 or PeerId.Size;

    private static bool IsValid(CursorName? name) =>
        name is { Node.Length: <= MaxNameLength, Topic.Length: <= MaxNameLength, Name.Length: <= MaxNameLength };

    /// <summary>Whether a list holds pairs of first and last sequence numbers, in ascending order.</summary>
    private static bool AreRanges(IReadOnlyList<ulong> bounds) => bounds.Count % 2 == 0
        && bounds.All(number => number is > 0 and <= long.MaxValue) && bounds.Zip(bounds.Skip(1)).All(pair => pair.First <= pair.Second);

    /// <summary>
    /// Only the highest bit makes a number invalid, so callers check several numbers at once by passing their bitwise OR.
    /// </summary>
    private static bool IsValidPosition(ByteString stream, ulong number) => stream.Length == StreamId.Size && number <= long.MaxValue;
}
