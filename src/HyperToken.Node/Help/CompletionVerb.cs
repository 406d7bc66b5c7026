using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Help;

/// <summary>
/// The verb <c>completion</c>: prints a script for a shell. The script asks this program at each Tab, through the directive
/// <c>[suggest]</c> of System.CommandLine, so it never becomes outdated.
/// </summary>
internal static class CompletionVerb
{
    private const string Help = """
        Add one of these lines to the file that your shell reads at its start:
          ~/.bashrc  eval "$(hypertoken completion bash)"
          ~/.zshrc   eval "$(hypertoken completion zsh)"
          $PROFILE   hypertoken completion powershell | Out-String | Invoke-Expression
        In zsh, the line must come after compinit. Tab then completes commands and options, and otherwise file names.

        """;

    private const string Bash = """
        _hypertoken() {
            local line=${COMP_LINE:0:COMP_POINT} word=${COMP_WORDS[COMP_CWORD]} candidate
            line=${line#*"${COMP_WORDS[0]}" }
            COMPREPLY=()
            while IFS= read -r candidate; do
                [[ -n $candidate && $candidate == "$word"* && ($candidate != [-/]* || $word == -*) ]] && COMPREPLY+=("$candidate")
            done < <("${COMP_WORDS[0]}" "[suggest:${#line}]" "$line" 2> /dev/null)
            return 0
        }
        complete -o default -F _hypertoken hypertoken
        """;

    private const string Zsh = """
        _hypertoken() {
            local line="${words[2,CURRENT]}"
            local -a candidates=(${(f)"$("${words[1]}" "[suggest:${#line}]" "$line" 2> /dev/null)"})
            [[ $PREFIX == -* ]] || candidates=(${candidates:#[-/]*})
            compadd -a candidates || _files
        }
        compdef _hypertoken hypertoken
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName hypertoken -ScriptBlock {
            param($word, $command, $cursor)
            $program = $command.CommandElements[0]
            $length = $cursor - $command.Extent.StartOffset
            $line = $command.Extent.Text.PadRight($length).Substring(0, $length).Substring($program.Extent.Text.Length)
            & $program.Value "[suggest:$($line.Length)]" $line |
                Where-Object { $_ -and $_.StartsWith($word) -and ($_ -notmatch '^[-/]' -or $word.StartsWith('-')) }
        }
        """;

    private static readonly Dictionary<string, string> Scripts = new() { ["bash"] = Bash, ["zsh"] = Zsh, ["powershell"] = PowerShell };

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = "bash, zsh or powershell", HelpName = "SHELL" };
        shell.AcceptOnlyFromAmong([.. Scripts.Keys]);
        var command = new Command("completion", "Prints a script that lets a shell complete commands and options.") { shell };
        command.SetAction(parsed =>
            parsed.InvocationConfiguration.Output.Write($"{Scripts[parsed.GetRequiredValue(shell)].ReplaceLineEndings("\n")}\n"));
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
