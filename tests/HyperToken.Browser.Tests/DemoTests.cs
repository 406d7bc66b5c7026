using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>The page with which people try the browser client.</summary>
public sealed class DemoTests(Browser browser) : PageTests(browser)
{
    [BrowserFact]
    public async Task Visitors_should_see_what_others_draw_and_have_drawn()
    {
        await Relays.StartAsync(2);
        var first = await Browser.OpenAsync(Relays[0], "/demo");
        var invitation = await InvitationAsync(first);
        var second = await Browser.OpenAsync(Relays[1], invitation.PathAndQuery);
        await SeesOthersAsync(first, 1);
        await SeesOthersAsync(second, 1);

        // Others see a line while it is drawn.
        await DrawAsync(first, 200);
        await SeesLineAsync(second, 200);
        await first.Mouse.UpAsync();
        await DrawAsync(second, 300);
        await SeesLineAsync(first, 300);
        await second.Mouse.UpAsync();

        var third = await Browser.OpenAsync(Relays[0], invitation.PathAndQuery);
        await SeesLineAsync(third, 200);
        await SeesLineAsync(third, 300);

        await first.ReloadAsync();
        await SeesLineAsync(first, 200);
        await SeesLineAsync(first, 300);
        await SeesOthersAsync(third, 2);
        await SeesLineAsync(third, 200);
        await first.ClickAsync("#undo");
        await SeesLineAsync(third, 200, isThere: false);
    }

    [BrowserFact]
    public async Task A_visitor_without_a_code_should_get_a_fresh_room_and_invite_to_it()
    {
        await Relays.StartAsync(1);
        var host = await Browser.OpenAsync(Relays[0], "/demo");
        var stranger = await Browser.OpenAsync(Relays[0], $"/demo?room={new string('x', 65)}");
        var (invitation, other) = (await InvitationAsync(host), await InvitationAsync(stranger));

        Assert.All([invitation, other], link => Assert.Matches(@"^/demo\?room=\w{4}-\w{4}$", link.PathAndQuery));
        Assert.NotEqual(invitation, other);
        Assert.Equal(invitation.AbsoluteUri, await host.EvaluateAsync<string>("location.href"));
        Assert.True(await host.EvaluateAsync<bool>("""
            async () => {
                const rows = (await import("/demo-qr.js")).qrCode(location.href);
                const shown = document.querySelector("path");
                return rows.length > 0 && rows.every((row, y) =>
                    row.every((isDark, x) => Boolean(isDark) === shown.isPointInFill(new DOMPoint(x + 0.5, y + 0.5))));
            }
            """));

        // Case does not count. In one room with the stranger, the guest would see two others.
        var guest = await Browser.OpenAsync(Relays[0], invitation.PathAndQuery.ToLowerInvariant());
        await SeesOthersAsync(guest, 1);
        await SeesOthersAsync(host, 1);
        await SeesOthersAsync(stranger, 0);
        Assert.Equal(invitation, await InvitationAsync(guest));
    }

    private static async Task<Uri> InvitationAsync(IPage page) => new((await page.GetAttributeAsync("aside a[href]", "href"))!);

    /// <summary>Waits until the page lists the given number of other visitors, each as a different animal.</summary>
    private static Task SeesOthersAsync(IPage page, int count) => Poll.UntilAsync(
        async () =>
            await page.EvaluateAsync<int>(
                "new Set([...document.querySelectorAll('li')].map(row => row.firstChild.data).filter(animal => animal !== '…')).size")
                == count + 1,
        () => $"the page does not show {count} others");

    /// <summary>Draws a line from left to right, and does not lift the pen.</summary>
    private static async Task DrawAsync(IPage page, int y)
    {
        await page.Mouse.MoveAsync(300, y);
        await page.EvaluateAsync("new Promise(requestAnimationFrame)");
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(600, y, new() { Steps = 10 });
    }

    private static Task SeesLineAsync(IPage page, int y, bool isThere = true) => Poll.UntilAsync(
        async () => isThere == await page.EvaluateAsync<bool>($$"""
            () => {
                const canvas = document.querySelector("canvas");
                const { left, top, width } = canvas.getBoundingClientRect();
                const [x, y] = [450 - left, {{y}} - top].map(place => place * canvas.width / width);
                return canvas.getContext("2d").getImageData(x, y, 1, 1).data[3] > 0;
            }
            """),
        () => $"the line at {y} is not as expected");
}
