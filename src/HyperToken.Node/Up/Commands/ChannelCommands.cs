using System.Globalization;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Up.Commands;

internal sealed class JoinCommand : ISlashCommand
{
    public string Usage => "/join NAME N";

    public string Description => "lets N more random peers join the channel NAME";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var channels = context.Channels;
        var (name, count) = ChannelArguments.Read(argument, name => context.Network.LivePeers.Count - channels.MembersOf(name).Length);
        await channels.JoinAsync(name, count, stop);
        return new MembersEvent(name, channels.MembersOf(name).Length);
    }
}

internal sealed class LeaveCommand : ISlashCommand
{
    public string Usage => "/leave NAME N";

    public string Description => "lets N random members leave the channel NAME";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var channels = context.Channels;
        var (name, count) = ChannelArguments.Read(argument, name => channels.MembersOf(name).Length);
        await channels.LeaveAsync(name, count, stop);
        return new MembersEvent(name, channels.MembersOf(name).Length);
    }
}

internal sealed class ChannelCommand : ISlashCommand
{
    public string Usage => "/channel [NAME]";

    public string Description => "sends the next lines to the channel NAME, each from a random member; without NAME, to all peers again";

    public Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        // Even an empty channel becomes the current one, so that the next lines do not go to everybody.
        context.Channels.Current = argument.Length == 0 ? null : argument;
        if (argument.Length > 0 && context.Channels.MembersOf(argument) is [])
            throw new SlashCommandException($"'{argument}' has no live member, so lines go nowhere; add some with /join {argument} 5");

        return Task.FromResult<ProgramEvent>(new ChannelEvent(context.Channels.Current));
    }
}

/// <summary>Reads <c>NAME N</c>. The name may have several words.</summary>
internal static class ChannelArguments
{
    /// <param name="argument">The text after the command.</param>
    /// <param name="maxCountOf">Returns the number of peers that could join or leave a channel.</param>
    public static (string Name, int Count) Read(string argument, Func<string, int> maxCountOf)
    {
        var end = argument.LastIndexOf(' ');
        if (end < 0)
            throw new SlashCommandException("name a channel and a number of peers, as in poker 5");

        var name = argument[..end].TrimEnd();
        if (ChannelId.FindProblem(name) is { } problem)
            throw new SlashCommandException(problem);

        var text = argument[(end + 1)..];
        var max = maxCountOf(name);
        if (max == 0)
            throw new SlashCommandException($"no live peer is left that could do so in '{name}'");

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count >= 1 && count <= max
            ? (name, count)
            : throw new SlashCommandException($"N is '{text}'; allowed: a whole number from 1 to {max}");
    }
}

/// <summary>The result of <c>/join</c> and <c>/leave</c>.</summary>
/// <param name="Channel">The channel's name.</param>
/// <param name="Members">The number of its live members.</param>
internal sealed record MembersEvent(string Channel, int Members) : ProgramEvent("members")
{
    public override IEnumerable<string> ToLines() => [$"the channel '{Channel}' has {NumberFormatter.Count(Members, "member")}"];
}

/// <summary>The result of <c>/channel</c>.</summary>
/// <param name="Channel">The channel that lines go to, or null for the whole network.</param>
internal sealed record ChannelEvent(string? Channel) : ProgramEvent("channel")
{
    public override IEnumerable<string> ToLines() => [$"lines go to {(Channel is null ? "all peers" : $"the channel '{Channel}'")}"];
}
