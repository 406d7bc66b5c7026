using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>Checks the claims after the faults have ended and peers have looked for each of them again.</summary>
internal static class ClaimInvariants
{
    public static void Check(SimulationWorld world, Findings findings)
    {
        if (world.Claims is not { } log)
            return;

        // Under churn, all keepers can leave before they replicate a claim. So a miss then counts only if a live peer has the claim.
        var lost = log.LostKeys.Count(key =>
            world.Options.Churn is null
            || world.Alive.Any(peer => peer.Local!.Peer.Features.ClaimsIfStarted?.Store.TableInMemory!.Find(key, out _) is [_, ..]));
        findings.Require(lost == 0, "every claim is found in the end", $"{lost} of {world.Options.Claims} were not");

        // These peers should have been notified of a conflicting claim.
        var notNotified = world.Alive.Where(peer => log.AwaitsNotification(peer.Index)).ToArray();
        findings.Require(
            notNotified.Length == 0,
            "everybody is told of every contradiction",
            $"{notNotified.Length} peers were not: {Findings.DescribePeers(notNotified)}");
    }
}
