using HyperToken.Operations;

namespace HyperToken.Commands;

/// <summary>Offers <c>hypertoken claims</c> and its options as Petabridge.Cmd commands.</summary>
internal static class ClaimCommands
{
    private const string DeleteHelp = "Deletes an author's claims at this keeper alone, and refuses further ones. "
        + "Once all keepers have done so, the keys can be claimed again.";

    private static readonly PaletteArgument Author = new("-i", "id", $"The author: {AuthorChange.AllowedAuthor}.");

    /// <param name="peer">The argument that chooses the peer.</param>
    public static IEnumerable<PaletteCommand> All(PaletteArgument peer) =>
    [
        new("claims", "Shows how full the peer's store of claims is, and who has filled it.", [peer], ShowAsync),
        new("delete-claims", DeleteHelp, [Author, peer], DeleteAsync) { IsRestricted = true },
        new("allow-claims", "Makes this keeper take an author's claims again.", [Author, peer], AllowAsync) { IsRestricted = true },
    ];

    private static async Task<object> ShowAsync(CommandInvocation invocation)
    {
        var query = new ClaimsQuery(invocation.Peer);
        var store = await query.ReadAsync(Timeout.InfiniteTimeSpan, CancellationToken.None).ConfigureAwait(false);
        return store.ToLines();
    }

    private static async Task<object> DeleteAsync(CommandInvocation invocation) =>
        (await AuthorChange.DeleteAsync(invocation.Peer, invocation.ValueOf(Author.Switch)).ConfigureAwait(false)).ToLines();

    private static async Task<object> AllowAsync(CommandInvocation invocation) =>
        (await AuthorChange.AllowAsync(invocation.Peer, invocation.ValueOf(Author.Switch)).ConfigureAwait(false)).ToLines();
}
