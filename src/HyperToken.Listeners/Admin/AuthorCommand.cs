using HyperToken.Operations;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>Deletes an author's claims at the peer of this endpoint, or allows them again.</summary>
internal sealed class AuthorCommand(HyperTokenPeer peer, bool deletes) : IAdminCommand
{
    public const string DeleteName = "delete-claims", AllowName = "allow-claims", AuthorParameter = "author";

    public string Name => deletes ? DeleteName : AllowName;

    public string Does => deletes ? "deletes an author's claims, and refuses further ones" : "takes an author's claims again";

    public async Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop)
    {
        var author = parameters[AuthorParameter].ToString();
        return await (deletes ? AuthorChange.DeleteAsync(peer, author) : AuthorChange.AllowAsync(peer, author)).ConfigureAwait(false);
    }
}
