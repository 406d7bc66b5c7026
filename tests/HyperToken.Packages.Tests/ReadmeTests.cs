namespace HyperToken.Packages.Tests;

/// <summary>Builds README's program from the packages, and runs it alone and as the nodes of a cluster.</summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed class ReadmeTests(PackedFolder folder)
{
    private const string Listening = "Now listening on: ";
    private const string Alone = "runs as a single process";
    private const string Mixture = "mixes versions of Akka.NET";

    private readonly string _code = Snippet.ReadmeService;
    private readonly int _seedPort = Ports.Free();

    [Fact]
    public async Task An_order_that_must_not_charge_the_card_should_be_billed_as_such_on_another_node()
    {
        var code = _code
            .Replace(".WithTopicHandler", """.AddHoconFile("cluster.conf", HoconAddMode.Prepend).WithTopicHandler""")
            .Replace("record Order(string Item);", "record Order(string Item) { public bool ChargeCard { get; init; } = true; }")
            .Replace("{order.Message.Item}", "{order.Message}");
        var program = await folder.BuildAsync("charge-card", code, Installation.PackagesIn(Installation.Recipe));
        using var first = Start(program, _seedPort);
        await first.PrintsAsync(Listening);
        using var second = Start(program, Ports.Free());
        await second.PrintsAsync(Listening);

        // Either node may bill all orders, so both take some.
        await Poll.UntilAsync(
            async () =>
            {
                await OrderAsync(first, new { item = "tea", chargeCard = false });
                await OrderAsync(second, new { item = "cup", chargeCard = false });
                return ForeignBill() is not null;
            },
            () => $"{first.Output}\n{second.Output}\nA node bills an order of the other");

        Assert.Null(first.LineWith(Mixture));
        Assert.Null(first.LineWith(Alone));
        Assert.EndsWith(", ChargeCard = False }", ForeignBill());

        string? ForeignBill() => second.LineWith("billed Order { Item = tea") ?? first.LineWith("billed Order { Item = cup");
    }

    [Fact]
    public async Task The_program_should_run_alone_and_warn_of_copies_that_it_cannot_make()
    {
        var code = _code.Replace("[\"orders\"]", "[\"orders\", new(\"invoices\") { MinCopies = 2 }]");
        var program = await folder.BuildAsync("alone", code, otherPackages: []);
        using var node = new RunningProgram(new("dotnet", [program, "--urls", "http://127.0.0.1:0", "--environment", "Production"]));

        await OrderAsync(node, new { item = "tea" });

        await node.PrintsAsync("billed tea");
        Assert.Contains("[WARNING]", await node.PrintsAsync(Alone));
        Assert.Single(node.Output.Split('\n'), line => line.Contains(Alone, StringComparison.Ordinal));
        Assert.Contains("[WARNING]", await node.PrintsAsync("The durable topic 'invoices' will refuse every message"));
        Assert.Null(node.LineWith("others can join"));
        Assert.Null(node.LineWith(Mixture));
    }

    internal static async Task OrderAsync(RunningProgram node, object order)
    {
        var address = (await node.PrintsAsync(Listening)).Split(Listening)[1];
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await client.PostAsJsonAsync($"{address}/orders", order);
        response.EnsureSuccessStatusCode();
    }

    private RunningProgram Start(string program, int port)
    {
        folder.Write($"nodes/{port}/cluster.conf", $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{port}} }
            akka.cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:{{_seedPort}}"]
            """);
        return new(new("dotnet", [program, "--urls", "http://127.0.0.1:0"]) { WorkingDirectory = folder.PathOf($"nodes/{port}") });
    }
}
