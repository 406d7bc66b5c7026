using Shop;

if (args is not ["service" or "warehouse", ..])
    return await Launcher.RunAsync(args.FirstOrDefault("5200"));

using IHost host = args[0] == "service" ? Service.Create(args) : Warehouse.Create(args);

// The launcher stops this process by closing its standard input. If the launcher is killed, the operating system closes it.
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
