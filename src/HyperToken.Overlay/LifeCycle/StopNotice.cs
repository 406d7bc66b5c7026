namespace HyperToken.Overlay.LifeCycle;

/// <summary>What a node logs if it ends before other nodes have all of one kind of its state.</summary>
internal sealed record StopNotice(KeptKind Kind, StopNoticeSeverity Severity, string Message)
{
    private const string KeepAndDrain = "Do not delete it: start a node with it, and run 'hypertoken drain'.";

    /// <param name="last">What the node holds as it ends.</param>
    /// <param name="hadSuccessors">Whether it has ever known another node that could take this state.</param>
    /// <returns>Null if the node takes nothing with it that others need.</returns>
    public static StopNotice? Of(Holding last, bool hadSuccessors)
    {
        if (last is { Unsaved: > 0 } and not { IsDraining: true, Missing: 0, Successors: Successors.Some })
        {
            return Say(StopNoticeSeverity.Error, $"This node stops with changes of {LifeCycleText.Count(last.Unsaved, last.Kind)} that it "
                + $"could not write to {last.Path}. They are lost, unless another node has them.");
        }

        var missing = LifeCycleText.Count(last.Missing, last.Kind);
        if (last is { Kind: KeptKind.Cursors, Missing: > 0 })
        {
            return Say(StopNoticeSeverity.Error, $"This node stops before another one has taken over {missing} and the unread messages. "
                + (last.Path is null ? "Offline subscriptions may miss messages." : $"They are in {last.Path}. {KeepAndDrain}"));
        }

        var lastCopies = $"the last copies of {LifeCycleText.Count(last.LastCopies, last.Kind)}";
        if (last is { LastCopies: > 0, Path: null })
        {
            return Say(StopNoticeSeverity.Error, $"This node stops with {lastCopies}, which are only in its memory. They are lost, unless "
                + $"a node that is away has them. {RemedyFor(last.Kind)}");
        }

        if (last is { IsDraining: true, Missing: > 0, Successors: not Successors.None })
        {
            var consequence = last.LastCopies > 0
                ? $"{last.Path} has {lastCopies}. {KeepAndDrain}"
                : "Other nodes have copies, but too few. Stop no other node until 'hypertoken status' allows it.";
            return Say(StopNoticeSeverity.Error, $"This node stops before it has handed over {missing}. {consequence}");
        }

        // Nothing is wrong if a whole network stops, and keeps its disks.
        return last.LastCopies == 0 ? null : Say(
            hadSuccessors ? StopNoticeSeverity.Warning : StopNoticeSeverity.Info,
            $"This node stops with {lastCopies}, because no other node stays. They are in {last.Path}, so keep it.");

        StopNotice Say(StopNoticeSeverity severity, string message) => new(last.Kind, severity, message);
    }

    private static string RemedyFor(KeptKind kind) => kind switch
    {
        KeptKind.DurableMessages => "Set hypertoken.log.path to keep them in a file.",
        KeptKind.Rooms => "Set hypertoken.relay.room.folder to keep them in files.",
        KeptKind.Claims => "Set hypertoken.claims.file to keep them in a file.",
        _ => "Remove these users again when a relay runs, and set hypertoken.relay.room.folder to keep them in a file.",
    };
}

internal enum StopNoticeSeverity
{
    Info,
    Warning,
    Error,
}
