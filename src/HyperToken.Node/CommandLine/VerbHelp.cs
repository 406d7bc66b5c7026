using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.CommandLine;

/// <summary>Prints the generated help of a verb, followed by additional text.</summary>
/// <param name="footer">The text that follows the options.</param>
internal sealed class VerbHelp(string footer) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var result = new HelpAction { MaxWidth = WrappedText.Width }.Invoke(parseResult);
        WrappedText.Write(parseResult.InvocationConfiguration.Output, footer);
        return result;
    }
}
