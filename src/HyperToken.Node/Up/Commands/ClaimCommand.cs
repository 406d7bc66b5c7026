using System.Text;
using HyperToken.Node.Claims;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Up.Commands;

internal sealed class ClaimCommand : ISlashCommand
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>One author for all claims, so that repeating a claim from another peer does not contradict the first.</summary>
    private static readonly Lazy<KeyPair> Author = new(KeyPair.Generate);

    public string Usage => "/claim KEY TEXT";

    public string Description => "claims TEXT for KEY from a random peer, for an hour; all peers are notified of a contradicting claim";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var end = argument.IndexOf(' ');
        if (end < 0)
            throw new SlashCommandException("name a key and a text, as in /claim coin17 to Bob");

        var key = EnteredKey.Normalize(argument[..end], Console.Error);
        var value = Encoding.UTF8.GetBytes(argument[end..].TrimStart());
        var peer = context.Network.RandomPeer().Peer;
        var result = await peer.ClaimAsync(key, value, DateTimeOffset.UtcNow + Lifetime, Author.Value);
        return ClaimsEvent.Of("claim", key, result);
    }
}

internal sealed class FindCommand : ISlashCommand
{
    public string Usage => "/find KEY";

    public string Description => "shows what has been claimed for KEY";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        if (argument.Length == 0 || argument.Contains(' '))
            throw new SlashCommandException("name a key, as in /find coin17");

        var key = EnteredKey.Normalize(argument, Console.Error);
        return ClaimsEvent.Of("find", key, await context.Network.RandomPeer().Peer.FindClaimAsync(key));
    }
}
