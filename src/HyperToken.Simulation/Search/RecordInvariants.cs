using System.Buffers.Binary;
using HyperToken.Overlay.Claims;
using HyperToken.Simulation.Records;

namespace HyperToken.Simulation.Search;

/// <summary>Checks the history of one record. A call may be undecided during faults, but no verdict may be wrong.</summary>
/// <param name="calls">The puts and gets of the record that have begun.</param>
/// <param name="findings">Collects the violations.</param>
internal sealed class RecordInvariants(RecordCall[] calls, Findings findings)
{
    /// <summary>The clocks of an author and a reader may be wrong in opposite directions, and an expiry is rounded down.</summary>
    private static readonly TimeSpan Tolerance = (2 * SimulatedRecords.MaxClockError) + TimeSpan.FromSeconds(1);

    public void Check()
    {
        foreach (var call in calls)
        {
            var latest = LatestConfirmedBefore(call);
            if (call.Record is { } record)
                CheckVersion(call, record, latest);
            else if (call.Result?.Verdict == ClaimVerdict.Unclaimed)
                findings.Require(MayBeAbsent(call, latest), "a record is absent only if it has expired", $"{call}, after {latest}");
        }
    }

    private RecordCall? LatestConfirmedBefore(RecordCall call) => calls
        .Where(put => put is { IsPut: true, Record: not null } && put.EndedAt < call.BegunAt)
        .Aggregate((RecordCall?)null, (latest, put) => latest is null || put.Record!.Replaces(latest.Record!) ? put : latest);

    private void CheckVersion(RecordCall call, Claim record, RecordCall? latest)
    {
        var number = BinaryPrimitives.ReadInt32BigEndian(record.Value.Span);
        var put = Array.Find(calls, each => each.IsPut && each.Number == number);
        findings.Require(
            put is not null && (put == call || !call.IsPut) && record.Value.Span.SequenceEqual(put.Call.Value.Span),
            "a record has a value that was put",
            $"{call}");
        findings.Require(
            latest is null || (call.IsPut ? record.Replaces(latest.Record!) : !latest.Record!.Replaces(record)),
            "no verdict has an older version than a confirmed put",
            $"{call} has {put}, after {latest}");
        findings.Require(
            SimulatedRecords.DateOf(call.EndedAt) - record.ValueUntil < Tolerance, "an expired record is not found", $"{call}");
    }

    /// <summary>The newest version may be that of a put without a verdict, unless that had ended before the latest confirmed one.</summary>
    private bool MayBeAbsent(RecordCall get, RecordCall? latest) => latest is null || calls.Any(put =>
        put.IsPut
        && put.BegunAt + put.Call.Lifetime - Tolerance <= get.EndedAt
        && (put.Record is { } confirmed ? !latest.Record!.Replaces(confirmed) : put.EndedAt >= latest.BegunAt - Tolerance));
}
