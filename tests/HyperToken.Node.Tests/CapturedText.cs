namespace HyperToken.Node.Tests;

/// <summary>Keeps what a verb writes, with <c>\n</c> as the line end on every system.</summary>
internal sealed class CapturedText : StringWriter
{
    public override string ToString() => base.ToString().Replace(Environment.NewLine, "\n", StringComparison.Ordinal);
}
