namespace HyperToken.Node.Tests;

/// <summary>The verb <c>status</c>, asked of processes that reach each other over sockets.</summary>
[Trait("Category", "Slow")]
public sealed class StatusVerbTests
{
    [Fact]
    public async Task Every_process_should_be_shown_by_its_name_and_be_missed_when_it_has_gone()
    {
        using var north = NodeProcess.Start(
            "relay", "--open", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--name", "north", "--json");
        await north.ShowsAsync("\"event\":\"ready\"");
        var ready = north.Events.First(notification => notification.GetProperty("event").GetString() == "ready");
        var (address, admin) = (ready.GetProperty("address").GetString()!, ready.GetProperty("admin").GetString()!);
        using var shop = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--join", address, "--name", "shop");
        await shop.ShowsAsync("joined through ");

        using var watch = NodeProcess.Start("status", admin, "--watch", "1");
        await watch.ShowsAsync("2 peers, in one piece");
        await watch.ShowsAsync(" server ");
        Assert.Matches(@"(?m)^north +supernode, relay .* asked ", watch.Output);
        Assert.Matches(@"(?m)^shop +server .* tls1\.[23]\r?$", watch.Output);

        shop.Kill();
        await watch.ShowsAsync("missing: shop (");
    }

    [Fact]
    public async Task An_unreachable_endpoint_should_fail_with_one_line()
    {
        var error = new CapturedText();

        Assert.Equal(1, await HyperTokenCommandLine.RunAsync(["status", "127.0.0.1:1"], TextWriter.Null, error));
        Assert.StartsWith("hypertoken: nobody answers at http://127.0.0.1:1/", error.ToString());
        Assert.Single(error.ToString().Trim().Split('\n'));
    }
}
