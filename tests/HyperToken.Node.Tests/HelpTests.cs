namespace HyperToken.Node.Tests;

/// <summary>The help, the guesses at misspelt words, and the completion.</summary>
public sealed class HelpTests
{
    [Theory]
    [InlineData("help", "--help")]
    [InlineData("help peer", "peer --help")]
    public async Task The_verb_should_print_what_the_option_prints(string verb, string option) =>
        Assert.Equal(await Verb.RunAsync(option.Split(' ')), await Verb.RunAsync(verb.Split(' ')));

    [Fact]
    public async Task The_verbs_should_be_grouped_by_task() =>
        Assert.Matches(@"\nUse a network:\n  publish +Broadcasts", (await Verb.RunAsync("--help")).Output);

    [Theory]
    [InlineData("pere", "peer")]
    [InlineData("pub hello", "publish")]
    [InlineData("help statsu", "status")]
    [InlineData("up --peer 3", "--peers")]
    [InlineData("up --stratgey=naive", "--strategy")]
    [InlineData("simulate --senario large", "--scenario")]
    [InlineData("claim coin --joni 127.0.0.1:1", "--join")]
    public async Task A_misspelt_word_should_get_a_guess(string arguments, string intended) =>
        Assert.Contains($"Did you mean '{intended}'?", await Verb.RefusalOfAsync(arguments.Split(' ')));

    [Fact]
    public async Task A_word_that_resembles_nothing_should_get_no_guess() =>
        Assert.DoesNotContain("Did you mean", await Verb.RefusalOfAsync("sideways"));

    [Fact]
    public async Task A_misspelt_option_should_not_be_dialled_as_a_host()
    {
        var (exitCode, _, error) = await Verb.RunAsync("status", "--jsn");

        Assert.Equal(ExitCode.Usage, exitCode);
        Assert.StartsWith("hypertoken: '--jsn' is taken as an argument. Did you mean '--json'?", error);
    }

    [LinuxFact]
    public async Task Bash_should_complete_verbs_options_and_values()
    {
        const string script = """
            program=("$@")
            hypertoken() { "${program[@]}" "$@"; }
            eval "$(hypertoken completion bash)"
            for COMP_LINE in "hypertoken pu" "hypertoken up --st" "hypertoken up --strategy n" "hypertoken peer --config "; do
                COMP_POINT=${#COMP_LINE}
                read -ra COMP_WORDS <<< "$COMP_LINE"
                [[ $COMP_LINE == *" " ]] && COMP_WORDS+=("")
                COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                _hypertoken
                echo "${#COMPREPLY[@]} [${COMPREPLY[*]}]"
            done
            """;
        using var bash = NodeProcess.StartInShell(script);

        Assert.Equal(0, await bash.ExitAsync());
        Assert.Equal("2 [publish put]\n1 [--strategy]\n1 [naive]\n0 []", bash.Output.Trim());
    }

    [Theory]
    [InlineData("zsh", "compdef _hypertoken hypertoken")]
    [InlineData("powershell", "Register-ArgumentCompleter -Native -CommandName hypertoken")]
    public async Task Other_shells_should_get_a_script(string shell, string registration) =>
        Assert.Contains(registration, (await Verb.RunAsync("completion", shell)).Output);
}
