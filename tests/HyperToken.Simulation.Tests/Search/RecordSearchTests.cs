using HyperToken.Overlay;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Records;
using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

public sealed class RecordSearchTests
{
    private static readonly KeyPair Author = KeyPair.Generate();

    [Theory]
    [InlineData(93)] // A leaf closes its links to keepers at a heartbeat, while it waits for their responses.
    [InlineData(474)] // All supernodes restart as leaves, with the only copies in their files.
    [InlineData(659)] // A leaf closes a link on which its lookup waits.
    [InlineData(796)] // A leaf's put is undecided although all keepers are up.
    [InlineData(962)] // Leaves on one side of a partition invite each other to be supernodes, and take themselves for a new network.
    [InlineData(983)] // New supernodes join the smaller side before it has noticed the partition.
    public void A_random_seed_that_once_failed_keeps_every_invariant(ulong seed) => Assert.Empty(new RecordRun(seed, default).Run());

    [Fact]
    public void A_random_seed_determines_every_verdict_and_version()
    {
        Assert.Equal(Outcomes(), Outcomes());

        static string[] Outcomes()
        {
            var run = new RecordRun(12, default);
            run.Run();
            Assert.Equal(3, run.Calls.Select(call => call.Result?.Verdict).OfType<ClaimVerdict>().Distinct().Count());
            return [.. run.Calls.Select(call => $"{call} {call.EndedAt} {call.Result?.Verdict} {call.Record?.Tag}")];
        }
    }

    [Fact]
    public void The_search_notices_an_older_version_and_a_false_absence()
    {
        RecordCall first = Put(number: 1, TimeSpan.FromHours(1)), second = Put(number: 2, TimeSpan.FromMinutes(1));

        Assert.Empty(Violations(first, second, Get(second: 3, second.Record), Get(second: 70, found: null)));
        Assert.Equal(["no verdict has an older version than a confirmed put"], Violations(first, second, Get(second: 70, first.Record)));
        Assert.Equal(["a record is absent only if it has expired"], Violations(first, second, Get(second: 3, found: null)));
        Assert.Equal(["an expired record is not found"], Violations(first, second, Get(second: 90, second.Record)));
        Assert.Equal(["a record has a value that was put"], Violations(first, Get(second: 3, second.Record)));
    }

    private static string[] Violations(params RecordCall[] calls)
    {
        var findings = new Findings(new SimulationOptions());
        new RecordInvariants(calls, findings).Check();
        return [.. findings.All.Select(finding => finding.Invariant)];
    }

    /// <summary>The number is also the put's version, and its time in seconds.</summary>
    private static RecordCall Put(byte number, TimeSpan lifetime)
    {
        var call = NamedRecordCall.Put(Author, "status", [0, 0, 0, number], lifetime);
        var until = (SimulatedRecords.DateOf(At(number)) + lifetime).ToUnixTimeSeconds();
        return Ended(number, call, Claim.SignRecord(Author, new NamedRecordHeader(call.Name, number, until), call.Value.Span, until));
    }

    private static RecordCall Get(int second, Claim? found) => Ended(second, NamedRecordCall.Get(Author.Id, "status"), found);

    private static RecordCall Ended(int second, NamedRecordCall call, Claim? record) => new(second, peer: 0, call)
    {
        BegunAt = At(second),
        EndedAt = At(second),
        Result = new ClaimResult(call.Key, record is null ? [] : [record], Keepers: 1, Answers: 1)
        {
            Verdict = record is null ? ClaimVerdict.Unclaimed : ClaimVerdict.Claimed,
        },
    };

    private static Instant At(int second) => Instant.Zero + TimeSpan.FromSeconds(second);
}
