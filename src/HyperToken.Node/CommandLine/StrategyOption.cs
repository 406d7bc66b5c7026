using System.CommandLine;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Node.CommandLine;

/// <summary>The option <c>--strategy</c> of the verbs that run peers.</summary>
internal static class StrategyOption
{
    public static Option<string?> Create()
    {
        var option = new Option<string?>("--strategy")
        {
            Description =
                "Routing strategy: kademlia (default; each peer knows a few others), naive (full mesh, for fewer than 50 peers), supernode "
                + "(most peers are leaves attached to a few supernodes), hybrid (the same as supernode) or "
                + "auto (each peer chooses by network size)",
            HelpName = "NAME",
        };
        option.CompletionSources.Add(Names.Split(", "));
        option.Validators.Add(result =>
        {
            var text = result.GetValue(option);

            // Enum.TryParse also accepts any number.
            if (!Enum.TryParse<RoutingStrategy>(text, ignoreCase: true, out _) || int.TryParse(text, out _))
                result.AddError($"--strategy is '{text}'; allowed: {Names}");
        });
        return option;
    }

    private static string Names { get; } = string.Join(", ", Enum.GetValues<RoutingStrategy>()).ToLowerInvariant();
}
