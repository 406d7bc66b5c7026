using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>The pages of the tutorial work as files, with a relay that has no options.</summary>
public sealed partial class TutorialTests(Browser browser) : PageTests(browser)
{
    [BrowserFact]
    public async Task The_chat_and_the_game_should_work_as_files()
    {
        using var relay = NodeProcess.StartOn(Browser.Machine, ["relay"]);
        await relay.ReadyAsync();
        var folder = Directory.CreateTempSubdirectory("hypertoken-");
        try
        {
            using var tutorial = new StreamReader(typeof(TutorialTests).Assembly.GetManifestResourceStream("web-page.md")!);
            var pages = Html().Matches(await tutorial.ReadToEndAsync());
            await ChatAsync(await SaveAsync(folder, "chat.html", pages[0].Groups[1].Value));
            await PlayAsync(await SaveAsync(folder, "game.html", pages[1].Groups[1].Value));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [GeneratedRegex("```html(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Html();

    private static async Task<Uri> SaveAsync(DirectoryInfo folder, string name, string html)
    {
        var path = Path.Combine(folder.FullName, name);
        await File.WriteAllTextAsync(path, html.Trim());
        return new Uri(path);
    }

    private async Task ChatAsync(Uri file)
    {
        var reader = await OpenAsync(file, "Ann");
        var writer = await OpenAsync(file, "Ben");

        // A line reaches only the pages that are in the room already.
        for (var line = 0; await reader.Locator("li").CountAsync() == 0; line++)
        {
            Assert.True(line < 10_000, "No line arrives.");
            await writer.FillAsync("input", $"line {line}");
            await writer.PressAsync("input", "Enter");
        }
    }

    private async Task PlayAsync(Uri file)
    {
        var ann = await OpenAsync(file, "Ann");
        var ben = await OpenAsync(file, "Ben");

        await ann.WaitForFunctionAsync("drawn.has('Ben') && drawn.has('$')");
        await ben.WaitForFunctionAsync("drawn.has('Ann') && drawn.has('$')");
    }

    private async Task<IPage> OpenAsync(Uri file, string name)
    {
        var page = await Browser.NewPageAsync();
        page.Dialog += (_, dialog) => dialog.AcceptAsync(name);
        await page.AddInitScriptAsync("window.drawn = new Set(); CanvasRenderingContext2D.prototype.fillText = text => drawn.add(text);");
        await page.GotoAsync(file.AbsoluteUri);
        return page;
    }
}
