using HyperToken.Inspection;
using HyperToken.Overlay.Identity;
using static System.FormattableString;

namespace HyperToken.Operations;

/// <summary>The answer to a command that deletes an author's claims, or allows them again.</summary>
/// <param name="Id">The id of the asked peer. The change holds there alone.</param>
/// <param name="Author">The author's id.</param>
/// <param name="Deleted">The number of claims deleted.</param>
/// <param name="IsRefused">Whether the peer refuses the author's claims now.</param>
/// <param name="WasRefused">Whether it did so before the command.</param>
internal sealed record AuthorChange(string Id, string Author, long Deleted, bool IsRefused, bool WasRefused)
{
    /// <summary>A flooder can choose an id that begins like an honest author's, so no beginning of an id will do.</summary>
    public const string AllowedAuthor = "an author's full id of 64 hexadecimal digits";

    /// <exception cref="InspectionException">The id is invalid, or the peer refuses too many authors.</exception>
    public static async Task<AuthorChange> DeleteAsync(HyperTokenPeer peer, string author)
    {
        var id = Parse(author);
        var wasRefused = (await peer.Claims.ListBannedAsync().ConfigureAwait(false)).Contains(id);
        try
        {
            var deleted = await peer.DeleteClaimsAsync(id).ConfigureAwait(false);
            return new AuthorChange(peer.Id.ToString(), id.ToString(), deleted, IsRefused: true, wasRefused);
        }
        catch (InvalidOperationException tooMany)
        {
            throw new InspectionException(tooMany.Message);
        }
    }

    /// <exception cref="InspectionException">The id is invalid.</exception>
    public static async Task<AuthorChange> AllowAsync(HyperTokenPeer peer, string author)
    {
        var id = Parse(author);
        var wasRefused = await peer.AllowClaimsAsync(id).ConfigureAwait(false);
        return new AuthorChange(peer.Id.ToString(), id.ToString(), Deleted: 0, IsRefused: false, wasRefused);
    }

    /// <summary>Says what has changed, for the command line and for pbm.</summary>
    public IEnumerable<string> ToLines()
    {
        var asked = $"peer {Id[..8]}";
        if (!IsRefused)
            return [WasRefused ? $"{asked} takes claims of {Author} again" : $"{asked} did not refuse {Author}"];

        return
        [
            Invariant($"{asked} has deleted {Deleted:#,0} {(Deleted == 1 ? "claim" : "claims")} of {Author}, and refuses further ones"),
            "Other keepers still have theirs, so repeat this at each. The keys can then be claimed again.",
        ];
    }

    private static PeerId Parse(string author) =>
        PeerId.TryParse(author, out var id) ? id : throw new InspectionException($"The author is '{author}'; allowed: {AllowedAuthor}.");
}
