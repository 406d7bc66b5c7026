using HyperToken.Node.Reporting;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>One run of <c>claim</c> or <c>find</c>: sends the request and prints the result.</summary>
/// <param name="transientPeer">Joins the network.</param>
/// <param name="output">Standard output.</param>
/// <param name="error">Standard error.</param>
internal sealed class ClaimsRun(TransientPeer transientPeer, EventWriter output, TextWriter error)
{
    /// <param name="verb">The verb's name.</param>
    /// <param name="key">The claimed key.</param>
    /// <param name="request">Makes the claim, or looks it up.</param>
    /// <param name="stop">Ends the run early.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public Task<int> RunAsync(string verb, string key, Func<HyperTokenPeer, Task<ClaimResult>> request, CancellationToken stop) =>
        transientPeer.RunAsync(async peer => Report(verb, key, await request(peer).WaitAsync(stop)), error, stop);

    private int Report(string verb, string key, ClaimResult result)
    {
        if (result.Answers == 0)
            throw new NetworkUnavailableException("the network was joined, but no peer that keeps claims has answered.");

        var claims = ClaimsEvent.Of(verb, key, result);
        output.Report(claims);
        if (claims.Refusal is { } reason)
            error.WriteLine($"hypertoken: no peer keeps the claim: {reason}.");

        return result switch
        {
            { IsConflict: true } => ExitCode.Contradiction,
            { Keepers: 0 } => ExitCode.NoClaim,
            _ => ExitCode.Success,
        };
    }
}
