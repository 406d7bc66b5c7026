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
        transientPeer.RunAsync(peer => ReportAsync(verb, key, request(peer).WaitAsync(stop)), error, stop);

    private static int ExitCodeOf(ClaimVerdict verdict) => verdict switch
    {
        ClaimVerdict.Claimed => ExitCode.Success,
        ClaimVerdict.Contradicted => ExitCode.Contradiction,
        ClaimVerdict.Unclaimed => ExitCode.NoClaim,
        _ => ExitCode.Undecided,
    };

    private async Task<int> ReportAsync(string verb, string key, Task<ClaimResult> request)
    {
        try
        {
            var result = await request;
            output.Report(ClaimsEvent.Of(verb, key, result));
            return ExitCodeOf(result.Verdict);
        }
        catch (ClaimRefusedException refused)
        {
            await error.WriteLineAsync($"hypertoken: the claim was not made. {refused.Message}");
            return ExitCode.NoClaim;
        }
    }
}
