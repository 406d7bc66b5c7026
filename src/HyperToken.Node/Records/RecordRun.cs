using HyperToken.Node.Reporting;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Records;

/// <summary>One run of <c>put</c> or <c>get</c>: makes the call and prints the result.</summary>
/// <param name="verb">The verb's name.</param>
/// <param name="transientPeer">Joins the network.</param>
/// <param name="output">Standard output.</param>
/// <param name="error">Standard error.</param>
internal sealed class RecordRun(string verb, TransientPeer transientPeer, EventWriter output, TextWriter error)
{
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public Task<int> RunAsync(PeerId author, string name, Func<HyperTokenPeer, Task<NamedRecord?>> call, CancellationToken stop) =>
        transientPeer.RunAsync(peer => ReportAsync(author, name, call(peer).WaitAsync(stop)), error, stop);

    private async Task<int> ReportAsync(PeerId author, string name, Task<NamedRecord?> call)
    {
        try
        {
            var record = await call;
            output.Report(record is null ? RecordEvent.Absent(verb, author, name) : RecordEvent.Stored(verb, record));
            return record is null ? ExitCode.NoClaim : ExitCode.Success;
        }
        catch (RecordUndecidedException undecided)
        {
            output.Report(RecordEvent.Undecided(verb, author, name, undecided.Message));
            return ExitCode.Undecided;
        }
        catch (ClaimRefusedException refused)
        {
            await error.WriteLineAsync($"hypertoken: the record was not put. {refused.Message}");
            return ExitCode.NoClaim;
        }
    }
}
