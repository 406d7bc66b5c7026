namespace HyperToken.Node.Reporting;

/// <summary>A requested operation failed. The program continues unless the message says otherwise.</summary>
internal sealed record ErrorEvent(string Message) : ProgramEvent("error")
{
    public override IEnumerable<string> ToLines() => [$"error: {Message}"];
}
