using System.Diagnostics;
using System.Text.RegularExpressions;
using HyperToken.Packages.Tests;
using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>Follows the tutorial of the card game, with its programs and its page as printed.</summary>
public sealed partial class CardGameTests(Browser browser) : PageTests(browser), IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hypertoken-");

    public void Dispose() => _folder.Delete(recursive: true);

    [BrowserFact]
    public async Task Two_laptops_a_page_and_a_late_joiner_should_play_and_the_bank_should_see_only_coins()
    {
        using var tutorial = new StreamReader(typeof(CardGameTests).Assembly.GetManifestResourceStream("card-game.md")!);
        var blocks = CodeBlock().Matches(await tutorial.ReadToEndAsync()).Select(block => block.Groups[1].Value).ToArray();
        await BuildAsync("Bank", blocks[0]);
        await BuildAsync("Player", blocks[1]);

        using var bank = Run("Bank");
        await bank.PrintsAsync("the bank is open");
        using var ann = Run("Player", "Ann");
        await ann.PrintsAsync("Ann plays");
        using var ben = Run("Player", "Ben");
        await ben.PrintsAsync("Ann plays");
        await ann.PrintsAsync("Ben plays");

        using var relay = NodeProcess.StartOn(Browser.Machine, "relay", "--open", "--join", "127.0.0.1:4100");
        await relay.JoinedAsync();
        var page = await OpenAsync(blocks[2]);
        await page.ClickAsync("button");
        await ann.PrintsAsync("Cleo plays");
        await ben.PrintsAsync("Cleo plays");

        ann.Kill();
        using var dan = Run("Player", "Dan");
        await dan.PrintsAsync("Dan plays");
        await ben.PrintsAsync("Dan plays");
        await page.WaitForSelectorAsync("li:has-text('Dan plays')");
        await bank.PrintsAsync("Dan's coin is spent");

        var cards = CardsIn(await page.InnerTextAsync("ul"));
        Assert.Equal(4, cards.Length);
        Assert.Equal(cards, CardsIn(ben.Output));
        Assert.Equal(cards, CardsIn(dan.Output));
        Assert.DoesNotContain("checking 'card", bank.Output, StringComparison.Ordinal);
    }

    [GeneratedRegex("```(?:csharp|html)(.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"\w+ plays \d+")]
    private static partial Regex Card();

    private static string[] CardsIn(string text) => [.. Card().Matches(text).Select(card => card.Value).Order(StringComparer.Ordinal)];

    /// <summary>The libraries of this test stand for the package, which would take minutes to make.</summary>
    private async Task BuildAsync(string name, string code)
    {
        var project = _folder.CreateSubdirectory(name).FullName;
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), code);
        await File.WriteAllTextAsync(Path.Combine(project, $"{name}.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net{Environment.Version.ToString(2)}</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <RunAnalyzers>false</RunAnalyzers>
              </PropertyGroup>
              <ItemGroup>
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <Reference Include="{AppContext.BaseDirectory}HyperToken.*.dll;{AppContext.BaseDirectory}Akka*.dll" />
              </ItemGroup>
            </Project>
            """);
        using var build = Process.Start(new ProcessStartInfo("dotnet", ["build", project, "-o", $"{project}/out", "-nodeReuse:false"])
        {
            RedirectStandardOutput = true,
        })!;
        var output = await build.StandardOutput.ReadToEndAsync();
        await build.WaitForExitAsync();
        Assert.True(build.ExitCode == 0, output);
    }

    private RunningProgram Run(string name, params string[] arguments)
    {
        string[] command = [.. Browser.Machine, "dotnet", Path.Combine(_folder.FullName, name, "out", $"{name}.dll"), .. arguments];
        return new RunningProgram(new ProcessStartInfo(command[0], command[1..]));
    }

    private async Task<IPage> OpenAsync(string html)
    {
        var path = Path.Combine(_folder.FullName, "cards.html");
        await File.WriteAllTextAsync(path, html.Trim());
        var page = await Browser.NewPageAsync();
        await page.GotoAsync(new Uri(path).AbsoluteUri);
        return page;
    }
}
