using System.Globalization;
using HyperToken.Inspection;
using HyperToken.Operations;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>Begins or ends a ban at the peer of this endpoint.</summary>
internal sealed class BanCommand(BanEditor bans) : IAdminCommand
{
    public const string CommandName = "ban", PeerParameter = "peer", SecondsParameter = "seconds", UndoParameter = "undo";

    private const string Usage =
        $"/admin/{CommandName}?{PeerParameter}=ID&{SecondsParameter}=600, or ?{PeerParameter}=ID&{UndoParameter}=true";

    public string Name => CommandName;

    public string Does => "drops the broadcasts of another peer for a time";

    public async Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop)
    {
        var id = IdPrefix.TryParse(parameters[PeerParameter].ToString())
            ?? throw new InspectionException($"{PeerParameter} is {IdPrefix.Allowed}, as in {Usage}");
        var change = parameters[UndoParameter].ToString() switch
        {
            "" or "false" => bans.BanAsync(id, SecondsIn(parameters)),
            "true" when !parameters.ContainsKey(SecondsParameter) => bans.UndoAsync(id),
            _ => throw new InspectionException($"{UndoParameter} is false, or true without {SecondsParameter}, as in {Usage}"),
        };
        return await change.ConfigureAwait(false);
    }

    private static int SecondsIn(IQueryCollection parameters)
    {
        if (!parameters.TryGetValue(SecondsParameter, out var text))
            return BanDuration.DefaultSeconds;

        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds);
        return isNumber && seconds >= 1 && seconds <= BanDuration.MaxSeconds
            ? seconds
            : throw new InspectionException($"{SecondsParameter} is a whole number from 1 to {BanDuration.MaxSeconds}, as in {Usage}");
    }
}
