using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;
using HyperToken.Overlay.Peer;

namespace HyperToken.Node.Up.Commands;

/// <summary>The result of <c>/send</c>, which sends one direct message.</summary>
/// <param name="Origin">The peer that sent it.</param>
/// <param name="Target">The peer it is for.</param>
/// <param name="Bytes">Length of the text in UTF-8.</param>
/// <param name="Outcome">Whether it was delivered.</param>
/// <param name="Ms">The time from the call to its result.</param>
internal sealed record SendEvent(
    string Origin,
    string Target,
    int Bytes,
    [property: JsonConverter(typeof(CamelCaseEnumConverter<SendOutcome>))] SendOutcome Outcome,
    double Ms) : ProgramEvent("send")
{
    [JsonIgnore]
    public bool IsDelivered => Outcome == SendOutcome.Delivered;

    public override IEnumerable<string> ToLines()
    {
        var outcome = Outcome switch
        {
            SendOutcome.Delivered => "delivered",
            SendOutcome.NoRoute => "NOT DELIVERED, nobody knew the target",
            SendOutcome.TimedOut => "NOT CONFIRMED in time",
            SendOutcome.TooLong => "NOT DELIVERED, too long for the target's broadcast.max-payload",
            SendOutcome.NoKey => "NOT SENT, the target has not told its key",
            SendOutcome.Rejected => "NOT DELIVERED, the target's validator has rejected it",
            SendOutcome.Undecided => "NOT DELIVERED, the target's validator has given no verdict",
            _ => "NOT SENT, too many messages are in flight",
        };
        return [$"send from {Origin[..8]} to {Target[..8]}: {outcome}, {NumberFormatter.Count(Bytes, "byte")}, {Ms:0.0} ms"];
    }
}
