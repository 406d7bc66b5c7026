using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Makes the subscriptions of durable topics known to all members. Any member may become a replica, and must not release what a
/// subscription that is away still waits for. An old copy of the cursor is enough for that, so only replicas get every position.
/// </summary>
internal sealed class CursorSpreader(LogContext context, DurableMembers members)
{
    public void Spread(DurableTopic topic)
    {
        foreach (var member in topic.IsReplica ? members.Listed : topic.OtherReplicas)
        {
            foreach (var copy in topic.Cursors.TakeWhile(_ => members.MaySendTo(member)))
            {
                var edition = CursorEdition.Of(copy.Cursor);
                var sent = member.SentCursors.GetValueOrDefault(copy.Cursor.Name);

                // A running subscription saves its cursor to the replicas by itself.
                var needsPosition = topic.OtherReplicas.Contains(member) && context.Now - copy.At > CursorKeepers.IdleAfter;
                if (edition != (needsPosition ? sent : sent with { Version = edition.Version })
                    && copy.Bytes <= context.PeerSettings.Broadcast.MaxFramePayloadBytes)
                    Send(copy.Cursor, member);
            }
        }
    }

    private void Send(Cursor cursor, DurableMember to)
    {
        // The receiver may get no later saves, so the limits in its copy prove nothing.
        var sent = cursor.IsRunning ? new Cursor(cursor) { MarkUntil = long.MaxValue } : cursor;
        if (to.SentCursors.Count > KeptCursors.MaxCursors)
            to.SentCursors.Clear();
        to.SentCursors[cursor.Name] = CursorEdition.Of(cursor);
        members.Ask(to, new LogMessage { KeepCursor = sent }, answer =>
        {
            if (answer is null)
                to.SentCursors.Remove(cursor.Name);
        });
    }
}

/// <summary>Identifies one save of a cursor. Every member needs its handled types, because other subscriptions skip them.</summary>
internal readonly record struct CursorEdition(long Created, uint Generation, bool IsRunning, string HandledTypes, ulong Version)
{
    public static CursorEdition Of(Cursor cursor) =>
        new(cursor.Created, cursor.Generation, cursor.IsRunning, string.Join('\n', cursor.HandledTypes), cursor.Version);
}
