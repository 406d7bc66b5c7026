using Shop;

if (args is not ["service" or "warehouse", ..])
    return await Launcher.RunAsync(args.FirstOrDefault("5200"));

using IHost host = args[0] == "service" ? Service.Create(args) : Warehouse.Create(args);

// The launcher holds the other end of the input. It closes it to end this process, and the system does so if the launcher is killed.
if (args.Contains(Launcher.Flag))
{
    _ = Task.Run(() =>
    {
        Console.In.ReadToEnd();
        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
    });
}

await host.RunAsync();
return 0;
