using Akka.Actor;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

/// <summary>Finds and runs the commands in the input of <c>hypertoken up</c>, such as <c>/peers</c>.</summary>
internal sealed class SlashCommands(SlashContext context)
{
    private static readonly ISlashCommand[] All =
    [
        new PeersCommand(),
        new TableCommand(),
        new LinksCommand(),
        new RolesCommand(),
        new StrategyCommand(),
        new LookupCommand(),
        new SendCommand(),
        new JoinCommand(),
        new LeaveCommand(),
        new ChannelCommand(),
        new ClaimCommand(),
        new FindCommand(),
        new KillCommand(),
        new SpawnCommand(),
        new MaintainCommand(),
        new StatsCommand(),
        new HelpCommand(),
        new QuitCommand(),
    ];

    /// <summary>One line for each command.</summary>
    public static IEnumerable<string> Help()
    {
        var width = All.Max(command => command.Usage.Length) + 2;
        return All.Select(command => command.Usage.PadRight(width) + command.Description);
    }

    /// <summary>The syntax of each command and what it does.</summary>
    public static IEnumerable<(string Usage, string Does)> Usages() => All.Select(command => (command.Usage, command.Description));

    /// <summary>When to run a command.</summary>
    public static CommandTiming TimingOf(string line)
    {
        var (name, argument) = Split(line);
        return Find(name)?.TimingOf(argument) ?? CommandTiming.InOrder;
    }

    /// <summary>Runs a command.</summary>
    /// <returns>The result, or an <see cref="ErrorEvent"/> if the command failed.</returns>
    public async Task<ProgramEvent> RunAsync(string line, CancellationToken stop)
    {
        var (name, argument) = Split(line);
        if (Find(name) is not { } command)
            return new ErrorEvent($"{name} is not a command; /help lists them");

        try
        {
            return await command.RunAsync(argument, context, stop);
        }
        catch (SlashCommandException wrong)
        {
            return new ErrorEvent($"{name}: {wrong.Message}");
        }
        catch (Exception failure)
            when (failure is AskTimeoutException or ArgumentException or PeerUnavailableException or ClaimRefusedException
                or PeerBusyException)
        {
            return new ErrorEvent($"{name} failed: {failure.Message}");
        }
        catch (OperationCanceledException)
        {
            return new ErrorEvent(stop.IsCancellationRequested ? $"{name} was interrupted" : $"{name} failed: a peer did not stop in time");
        }
    }

    private static ISlashCommand? Find(string name) => Array.Find(All, command => Split(command.Usage).Name == name);

    private static (string Name, string Argument) Split(string line)
    {
        var end = line.IndexOfAny([' ', '\t']);
        return end < 0 ? (line.TrimEnd(), "") : (line[..end], line[end..].Trim());
    }
}
