using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Orders;

/// <summary>
/// Compares README's example with JetStream: every node accepts orders, and one member of a group bills each. The systems run one after
/// the other, because the idle nodes of one would add to the delay of another.
/// </summary>
internal static class OrdersRun
{
    /// <returns>1 if a system could not be measured, or has not billed as many orders as it accepted.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        if (OrdersOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(OrdersOptions.Usage);
            return 2;
        }

        var report = await MeasureAsync(options);
        report.Print();
        return report.Faults is [] ? 0 : 1;
    }

    public static async Task<OrdersReport> MeasureAsync(OrdersOptions options)
    {
        var report = new OrdersReport(options);
        foreach (var system in options.Systems)
        {
            try
            {
                await MeasureAsync(system, options, report);
            }
            catch (Exception failure) when (failure is InvalidOperationException or IOException or TimeoutException)
            {
                report.Faults.Add($"{system.Column.Title}: {failure.Message}");
            }
        }

        return report;
    }

    private static async Task MeasureAsync(OrderSystem system, OrdersOptions options, OrdersReport report)
    {
        var natsServer = NatsServer.Find(options.NatsServer);
        if (system.Servers > 0 && natsServer is null)
            throw new FileNotFoundException($"'{options.NatsServer}' was not found. Install it, or name it with --nats-server.");

        using var fleet = new OrdersFleet(options.Nodes);
        await fleet.StartAsync(system, natsServer, options);
        await Console.Error.WriteLineAsync($"{system.Column.Name}: processes {fleet.ProcessIds}");

        await Task.Delay(OrdersFleet.SettlingTime);
        var idlePercent = await fleet.IdleAsync(options.Time);
        report.AddStart(system.Column, (await fleet.UsageAsync()).CpuTime, idlePercent);
        var warmUp = await WarmUp.RunAsync(options.WarmUp, fleet.UsageAsync, async time =>
        {
            await fleet.FloodAsync(time * 0.25);
            await fleet.SteadyAsync(time * 0.75);
        });
        if (!warmUp.IsComplete)
            report.Notes.Add($"{system.Column.Title}: {WarmUp.IncompleteNotice}");

        // The steady rounds come first, so that they do not pay for the garbage and the unwritten pages of a flood.
        var steady = await RoundsAsync("steady", fleet.SteadyAsync);
        var flood = await RoundsAsync("flood", fleet.FloodAsync);
        for (var round = 0; round < options.Rounds; round++)
            report.AddRound(system.Column, steady[round], flood[round]);

        report.AddTotals(system.Column, fleet.PeakMiB, system.HasFiles ? fleet.DiskBytesOfOrder : null, warmUp.CpuTime);

        async Task<List<OrderFigures>> RoundsAsync(string load, Func<TimeSpan, Task<OrderFigures>> run)
        {
            var rounds = new List<OrderFigures>();
            while (rounds.Count < options.Rounds)
            {
                await Console.Error.WriteLineAsync($"round {rounds.Count + 1} of {options.Rounds}: {system.Column.Name}, {load}");
                rounds.Add(await run(options.Time));
            }

            return rounds;
        }
    }
}
