using Auction;

if (!ushort.TryParse(args.FirstOrDefault("5300"), out var port))
{
    await Console.Error.WriteLineAsync("The only argument is the first of four free ports in a row.");
    return 2;
}

// The nodes share a process so that one command starts them. They have only the database in common.
var database = new Database();
WebApplication[] nodes = [.. Enumerable.Range(0, 3).Select(index => Node.Create(index, port + index, seedPort: port + 3, database))];
foreach (var node in nodes)
{
    await node.StartAsync();
    await node.FirstJoinAttemptAsync();
}

Console.WriteLine($"The auction is open. Each node has the page: {string.Join(' ', nodes.SelectMany(node => node.Urls))}");
await Task.WhenAll(nodes.Select(node => node.WaitForShutdownAsync()));
return 0;
