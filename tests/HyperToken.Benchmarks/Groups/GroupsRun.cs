using HyperToken.Benchmarks.Publishing;
using HyperToken.Tests.Shared;
using static System.FormattableString;

namespace HyperToken.Benchmarks.Groups;

/// <summary>
/// Measures a group whose members are processes: its throughput compared with JetStream's pull consumers, and the utilization of slow
/// members.
/// </summary>
internal static class GroupsRun
{
    private const int WarmUpRounds = 2;
    private const int JobMillis = 10;

    public static async Task<int> RunAsync(string[] args)
    {
        if (GroupsOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(GroupsOptions.Usage);
            return 2;
        }

        if (options.Only != "busy" && !await TryCompareRatesAsync(options))
            return 2;
        if (options.Only != "rate")
            await MeasureBusyAsync(options);

        return 0;
    }

    /// <summary>Returns false if the server of NATS cannot be started.</summary>
    private static async Task<bool> TryCompareRatesAsync(GroupsOptions options)
    {
        if (NatsServer.Find(options.NatsServer) is not { } program)
        {
            await Console.Error.WriteLineAsync($"'{options.NatsServer}' was not found. Name it with --nats-server, or run --only busy.");
            return false;
        }

        var folder = Directory.CreateTempSubdirectory("hypertoken-groups");
        try
        {
            using var certificate = new ServerCertificate();
            using var server = new NatsServer(program, certificate, "-js", "-sd", folder.FullName);
            await server.UrlAsync();
            await CompareRatesAsync(options, server.Port);
            return true;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task CompareRatesAsync(GroupsOptions options, int natsPort)
    {
        using var theirs = new GroupFleet(MemberKind.JetStream, natsPort, options.Calls);
        await theirs.StartAsync();
        using var ours = new GroupFleet(MemberKind.Methods, Ports.Free(), options.Calls);
        await ours.StartAsync();

        List<(double, double)> backlog = [], live = [];
        for (var round = 0; round < WarmUpRounds + options.Rounds; round++)
        {
            backlog.Add(await BothAsync(fleet => fleet.MeasureBacklogAsync((options.Messages, 0))));
            live.Add(await BothAsync(fleet => fleet.MeasureLiveAsync(options.Messages)));
        }

        Console.WriteLine($"""
            {GroupFleet.Members} members with empty handlers, {options.Messages} messages of {Jobs.Bytes} bytes, {options.Calls} calls open.
            Messages a second in {options.Rounds} rounds, on {Environment.ProcessorCount} cores. Every message was handled once.

            | | HyperToken, median | worst | JetStream, median | worst | ratio, median | worst |
            | --- | --: | --: | --: | --: | --: | --: |
            {Row(new Ratio("a backlog", MoreIsBetter: true, backlog[WarmUpRounds..]))}
            {Row(new Ratio("while publishing", MoreIsBetter: true, live[WarmUpRounds..]))}

            """);

        async Task<(double, double)> BothAsync(Func<GroupFleet, Task<Round>> run) =>
            ((await run(theirs)).PerSecond, (await run(ours)).PerSecond);

        static string Row(Ratio rates) =>
            Invariant($"| {rates.Name} | {rates.Ours:#,0} | {rates.Rounds.Min(round => round.Ours):#,0} ")
            + Invariant($"| {rates.Theirs:#,0} | {rates.Rounds.Min(round => round.Theirs):#,0} ")
            + Invariant($"| {rates.Median:0.00} | {rates.Each.Min():0.00} |");
    }

    private static async Task MeasureBusyAsync(GroupsOptions options)
    {
        var shortJobs = (Count: GroupFleet.Members * options.Seconds * 1000 / JobMillis, JobMillis);
        Console.WriteLine($"""
            {GroupFleet.Members} members work off {shortJobs.Count} jobs of {JobMillis} ms. Share of each one's time in its handler:

            | members | | each | lowest |
            | --- | --- | --- | --: |
            """);
        foreach (var kind in (MemberKind[])[MemberKind.Methods, MemberKind.Actors])
        {
            using var fleet = new GroupFleet(kind, Ports.Free(), options.Calls);
            await fleet.StartAsync();
            await fleet.MeasureLiveAsync(options.Messages);

            // The backlog is empty once the last job has begun, so members may be idle from then on.
            var shortJobsOnly = await fleet.MeasureBacklogAsync(shortJobs);
            Print("short jobs only", shortJobsOnly.BusyShares(until: shortJobsOnly.All.Max(job => job.Began)));

            // There are enough short jobs for all members, so no member runs out of work during the long job.
            var withLongJob = await fleet.MeasureBacklogAsync((1, options.Seconds * 1000), shortJobs);
            Print($"during one job of {options.Seconds} s", withLongJob.BusyShares(until: withLongJob.All.MinBy(job => job.Number).Ended));

            void Print(string name, IEnumerable<double> shares) =>
                Console.WriteLine($"| {kind} | {name} | {string.Join(", ", shares.Select(Percent))} | {Percent(shares.Min())} |");
        }

        static string Percent(double share) => Invariant($"{share * 100:0.0} %");
    }
}
