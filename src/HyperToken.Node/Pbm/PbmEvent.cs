using HyperToken.Node.Reporting;

namespace HyperToken.Node.Pbm;

/// <summary>The process now accepts commands from pbm, the Petabridge.Cmd client.</summary>
internal sealed record PbmEvent(string Address) : ProgramEvent("pbm")
{
    public override IEnumerable<string> ToLines() => [$"  pbm: {Address} answers pbm's commands, such as 'hypertoken status'"];
}
