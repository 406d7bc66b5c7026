using System.Buffers.Binary;

namespace HyperToken.Benchmarks.Claims;

/// <summary>The puts and gets of a <see cref="ClaimAuthor"/>. Each caller has a record of its own, so no two puts of one overlap.</summary>
internal sealed class RecordCalls(HyperTokenPeer peer)
{
    private readonly byte[][] _newest = new byte[Load.Callers][];
    private long _puts;

    /// <summary>Replaces the caller's record. It throws unless a majority confirms that, and waits for the other keepers too.</summary>
    public async Task<bool> PutAsync(int caller, int bytes)
    {
        var value = _newest[caller] = new byte[bytes];
        BinaryPrimitives.WriteInt64BigEndian(value, Interlocked.Increment(ref _puts));
        await peer.PutRecordAsync(NameOf(caller), value, TimeSpan.FromDays(30));
        return true;
    }

    /// <summary>Returns whether the get has the value that the caller has put last.</summary>
    public async Task<bool> GetAsync(int caller) =>
        await peer.GetRecordAsync(peer.Id, NameOf(caller)) is { } record && record.Value.Span.SequenceEqual(_newest[caller]);

    private static string NameOf(int caller) => $"profile {caller}";
}
