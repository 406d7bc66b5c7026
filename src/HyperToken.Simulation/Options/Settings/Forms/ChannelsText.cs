namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>Reads and writes channels, such as <c>2000x5+5000</c> for 2,000 channels of five members and one of 5,000.</summary>
internal static class ChannelsText
{
    private static readonly NumberRange Counts = new(1, 100_000);
    private static readonly NumberRange Members = new(2, SimulationOptions.MaxPeers);

    public static readonly string Allowed = $"NxM or NxM+L with N {Counts}, and M and L {Members}; or none";

    public static ChannelOptions? Read(string text) => text.Split('+') switch
    {
        [var small] => ReadSmall(small),
        [var small, var large] when ReadSmall(small) is { } channels && Members.ReadWhole(large) is { } members =>
            channels with { LargeMembers = (int)members },
        _ => null,
    };

    public static string Write(ChannelOptions channels) => $"{NumberText.Write(channels.Count)}x{NumberText.Write(channels.Members)}"
        + (channels.LargeMembers is { } members ? $"+{NumberText.Write(members)}" : "");

    public static bool IsAllowed(ChannelOptions channels) =>
        Counts.Contains(channels.Count) && Members.Contains(channels.Members)
        && Members.Contains(channels.LargeMembers ?? channels.Members);

    private static ChannelOptions? ReadSmall(string text) =>
        text.Split('x') is [var count, var size] && Counts.ReadWhole(count) is { } channels && Members.ReadWhole(size) is { } members
            ? new ChannelOptions((int)channels, (int)members)
            : null;
}
