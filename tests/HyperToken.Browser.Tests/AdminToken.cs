namespace HyperToken.Browser.Tests;

/// <summary>Gets the token for the admin page as its user does.</summary>
internal static class AdminToken
{
    public static async Task<string> OfAsync(NodeProcess node, Browser browser)
    {
        var admin = (await node.ReadyAsync()).GetProperty("admin").GetString()!;
        using var command = new CommandProcess(browser.Machine, ["admin-token", admin]);
        return Assert.Single((await command.EndAsync()).Lines);
    }
}
