using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Offline;

/// <summary>
/// Watches the messages of this peer that their receivers do not acknowledge: leaves, and the peers of a plan without a tree. If the peer
/// hears nobody for a quarter of the retention afterwards, they go into the <see cref="OfflineBacklog"/>. Repair covers a shorter silence.
/// </summary>
internal sealed class SilenceWatch(MessageMemory memory, OfflineBacklog backlog)
{
    /// <summary>A frame that arrives this soon after a message may have been sent before the line failed.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private Instant _lastSentAt;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Knows when the peer last heard anybody.</summary>
    public AbsenceDetector? Absence { private get; set; }

    private TimeSpan Patience => memory.Keeps / 4;

    public void OnSent(HeldMessage held, Instant now)
    {
        // The chunks of a large message have been reported as handed over.
        if (held.IsChunk || held.IsOwnHousekeeping || Absence is null)
            return;

        held.Custody = Custody.Unanswered;
        _lastSentAt = now;
        NextDeadline = Instant.Min(NextDeadline, now + Margin + Patience);
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        NextDeadline = Instant.Never;
        var heardAt = Absence!.LastHeardAt;
        if (heardAt > _lastSentAt + Margin)
            return;

        if (turn.Now - heardAt < Patience)
            NextDeadline = heardAt + Patience;
        else
            KeepSince(heardAt - Margin, turn);
    }

    private void KeepSince(Instant since, Turn turn)
    {
        for (var index = memory.Window.FirstIndexSince(since); index < memory.Window.Count; index++)
        {
            if (memory.Window[index] is { Custody: Custody.Unanswered } held && !backlog.TryKeep(held, turn))
                held.Custody = Custody.None;
        }
    }
}
