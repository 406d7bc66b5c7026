using HyperToken.Common;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Storage;

namespace HyperToken.Actors;

/// <summary>Makes and finds claims for a peer's callers, and lets an operator look after its store. Any thread may call it.</summary>
internal sealed class PeerClaims(PeerRequester requester, CallSettings calls, ClaimFile? file, PeerClock clock)
{
    /// <summary>A long task goes through the store in slices of this many claims, so that the keeper goes on answering.</summary>
    private const int SliceLength = 5000;

    /// <summary>The number of authors that a count remembers. One with more than this part of the claims is certain to be found.</summary>
    private const int CountedAuthors = 10_000;

    private const int MaxBannedAuthors = 10_000;

    private readonly CallQueue _calls = new("claims and records", ClaimCalls.MaxRunning, calls, requester);

    /// <summary>Records wait in the same queue, because the peer limits them together with claims.</summary>
    public async Task<ClaimResult> AskAsync(NamedRecordCall call) =>
        (await _calls.AskAsync<ClaimCompleted>(new PeerRequests.AskForRecord(call)).ConfigureAwait(false)).Result;

    /// <summary>Makes a claim whose signature the caller has verified.</summary>
    public async Task<ClaimResult> MakeAsync(Claim claim, ClaimCaller caller)
    {
        claim.CheckLifetime(clock.Now.ToDate(clock.TimeOrigin));
        var result = await AskAsync(claim.Key, claim, caller).ConfigureAwait(false);
        return result.IsWithheld ? throw new ClaimRefusedException(result.Refusal!.Value, result.Reason!) : result;
    }

    public Task<ClaimResult> FindAsync(PeerId key, ClaimCaller caller) => AskAsync(key, claim: null, caller);

    /// <summary>Deletes an author's claims at this keeper, and bans the author, or its neighbours would bring them back.</summary>
    /// <returns>The number of claims deleted.</returns>
    public async Task<long> DeleteAsync(PeerId author)
    {
        if (!await UseStoreAsync(TryBan).ConfigureAwait(false))
            throw new InvalidOperationException($"A keeper can ban at most {MaxBannedAuthors} authors. Let its validator reject the rest.");

        var deleted = 0L;
        await foreach (var count in VisitAsync(DeleteIn).ConfigureAwait(false))
            deleted += count;

        return deleted;

        bool TryBan(ClaimStore store) =>
            store.BannedAuthors.Contains(author) || (store.BannedAuthors.Count < MaxBannedAuthors && store.SetBanned(author, true));

        int DeleteIn(ClaimStore store, ClaimRow[] rows) =>
            rows.Where(row => row.AuthorPrefix == author.Prefix).Sum(row => store.RemoveWhere(row.Key, claim => claim.Author == author));
    }

    /// <summary>Takes an author's claims again. Returns whether the author was banned.</summary>
    public Task<bool> AllowAsync(PeerId author) => UseStoreAsync(store => store.SetBanned(author, false));

    public Task<PeerId[]> ListBannedAsync() => UseStoreAsync(store => store.BannedAuthors.Order().ToArray());

    /// <summary>Returns the authors with the most claims here. Among very many authors, the counts may be a little too low.</summary>
    public async Task<(PeerId Author, long Claims)[]> FindLargestAuthorsAsync(int count)
    {
        // The summary of Misra and Gries: when it is full, every count falls by one.
        var counts = new Dictionary<ulong, (PeerId AnyKey, long Claims)>();
        await foreach (var rows in VisitAsync((_, slice) => slice).ConfigureAwait(false))
        {
            foreach (var row in rows)
            {
                counts[row.AuthorPrefix] = (row.Key, counts.GetValueOrDefault(row.AuthorPrefix).Claims + 1);
                if (counts.Count > CountedAuthors)
                    counts = counts.Where(each => each.Value.Claims > 1)
                        .ToDictionary(each => each.Key, each => each.Value with { Claims = each.Value.Claims - 1 });
            }
        }

        var largest = counts.OrderByDescending(each => each.Value.Claims).Take(count).ToArray();
        return await UseStoreAsync(store => largest
            .SelectMany(each => store.Table.Find(each.Value.AnyKey, out _).Where(stored => stored.Claim.Author.Prefix == each.Key).Take(1),
                (each, stored) => (stored.Claim.Author, each.Value.Claims))
            .ToArray()).ConfigureAwait(false);
    }

    private async Task<ClaimResult> AskAsync(PeerId key, Claim? claim, ClaimCaller caller) =>
        (await _calls.AskAsync<ClaimCompleted>(new PeerRequests.AskKeepers(key, claim, caller)).ConfigureAwait(false)).Result;

    private async IAsyncEnumerable<TResult> VisitAsync<TResult>(Func<ClaimStore, ClaimRow[], TResult> visit)
    {
        for (PeerId? from = IdRange.All.First; from is { } first;)
        {
            (var result, from) = await UseStoreAsync(store =>
            {
                ClaimRow[] rows = [.. store.Table.Scan(first, IdRange.All.Last).Take(SliceLength)];

                // The last key may have a second claim, so the next slice begins with that key.
                PeerId? next = rows.Length == SliceLength ? rows[^1].Key : null;
                return (visit(store, Array.FindAll(rows, row => row.Key != next)), next);
            }).ConfigureAwait(false);
            yield return result;
        }
    }

    /// <exception cref="ClaimFileException">The file cannot be used.</exception>
    private async Task<TResult> UseStoreAsync<TResult>(Func<ClaimStore, TResult> work)
        where TResult : notnull
    {
        var response = await requester.AskAsync<PeerRequests.ClaimStoreUsed>(new PeerRequests.UseClaimStore(store => work(store)))
            .ConfigureAwait(false);
        return (TResult)(response.Result
            ?? throw new ClaimFileException($"The file of claims cannot be used: {file?.Failure}"));
    }
}
