namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>Runs the application that an <see cref="ApplicationProcess"/> names.</summary>
internal static class Program
{
    private static Task Main(string[] arguments) => arguments switch
    {
        [nameof(SlowHandler), var seed] => SlowHandler.RunAsync(seed),
        [nameof(LastMessage), var seed, var listen, var ending] => LastMessage.RunAsync(seed, listen, Enum.Parse<Ending>(ending)),
        [nameof(BusyLeaves), .. var seeds] => BusyLeaves.RunAsync(seeds),
        [nameof(UnequalPublisher), var seed, var listen, var kind] => UnequalPublisher.RunAsync(seed, listen, kind),
        [nameof(ValidatingPeer), var seed] => ValidatingPeer.RunAsync(seed),
        [nameof(ChannelMember), var seed, var name] => ChannelMember.RunAsync(seed, name),
        _ => throw new ArgumentException($"No such application: {string.Join(' ', arguments)}"),
    };
}
