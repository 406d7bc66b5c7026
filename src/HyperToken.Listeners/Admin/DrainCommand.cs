using HyperToken.Inspection;
using HyperToken.Operations;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>Begins or undoes a drain. It responds at once, and the caller follows the progress with the query <c>lifecycle</c>.</summary>
internal sealed class DrainCommand(LifeCycleQuery query) : IAdminCommand
{
    public const string CommandName = "drain", UndoParameter = "undo";

    public string Name => CommandName;

    public string Does => "hands what the node keeps to the nodes that stay";

    public async Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop)
    {
        var change = parameters[UndoParameter].ToString() switch
        {
            "" or "false" => query.Peer.Drain.BeginAsync(),
            "true" => query.Peer.UndoDrainAsync(),
            _ => throw new InspectionException($"{UndoParameter} is true or false, as in /admin/{Name}?{UndoParameter}=true"),
        };
        await change.ConfigureAwait(false);
        return await query.AnswerAsync(argument: "", stop).ConfigureAwait(false);
    }
}
