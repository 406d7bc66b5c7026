using System.Security.Cryptography;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// A hash tree (Merkle tree) over the chunks of a large message. A peer that knows the root can check each chunk alone, so it
/// does not forward a damaged one. Hashes are the first 16 bytes of SHA-256, like message ids.
/// </summary>
internal sealed class HashTree
{
    public const int HashBytes = ShortHash.Size;

    // The hashes of each level in order. The first level has one for each chunk, the last has only the root.
    private readonly List<byte[]> _levels = [];

    /// <param name="payload">The message.</param>
    /// <param name="chunkSize">The length of every chunk but the last.</param>
    public HashTree(ReadOnlySpan<byte> payload, int chunkSize)
    {
        var leaves = new byte[(payload.Length + chunkSize - 1) / chunkSize * HashBytes];
        for (int at = 0, hash = 0; at < payload.Length; at += chunkSize, hash += HashBytes)
            HashLeaf(payload.Slice(at, Math.Min(chunkSize, payload.Length - at)), leaves.AsSpan(hash));

        AddLevels(leaves);
    }

    /// <param name="leaves">The hashes of the first level, one after the other.</param>
    public HashTree(byte[] leaves) => AddLevels(leaves);

    public ReadOnlyMemory<byte> Root => _levels[^1];

    /// <summary>Returns the hashes that <see cref="VerifyPath"/> needs for a chunk: the chunk's sibling in each level.</summary>
    public byte[] PathOf(int index)
    {
        var path = new List<byte>();
        foreach (var level in _levels)
        {
            var sibling = (index ^ 1) * HashBytes;
            if (sibling < level.Length)
                path.AddRange(level.AsSpan(sibling, HashBytes));

            index >>= 1;
        }

        return [.. path];
    }

    /// <summary>Whether a chunk belongs to the tree with this root.</summary>
    public static bool VerifyPath(ReadOnlySpan<byte> chunk, int index, int count, ReadOnlySpan<byte> path, ReadOnlySpan<byte> root)
    {
        Span<byte> hash = stackalloc byte[HashBytes];
        HashLeaf(chunk, hash);
        return TryComputeRoot(hash, index, count, path) && hash.SequenceEqual(root);
    }

    /// <summary>Turns the hash of a leaf into the root of its tree.</summary>
    /// <param name="hash">The hash, which is replaced.</param>
    /// <param name="index">The position of the leaf.</param>
    /// <param name="count">The number of leaves.</param>
    /// <param name="path">The result of <see cref="PathOf"/>.</param>
    /// <returns>False if the path is too short or too long.</returns>
    public static bool TryComputeRoot(Span<byte> hash, int index, int count, ReadOnlySpan<byte> path)
    {
        Span<byte> pair = stackalloc byte[2 * HashBytes];
        for (; count > 1; index >>= 1, count = (count + 1) / 2)
        {
            // The last hash of a level may have no sibling. It moves up as it is.
            if ((index ^ 1) >= count)
                continue;
            if (path.Length < HashBytes)
                return false;

            hash.CopyTo(pair[((index & 1) * HashBytes)..]);
            path[..HashBytes].CopyTo(pair[(((index & 1) ^ 1) * HashBytes)..]);
            ShortHash.Compute(pair, hash);
            path = path[HashBytes..];
        }

        return path.IsEmpty;
    }

    /// <summary>Hashes twice. Otherwise a chunk that consists of two hashes could be mistaken for an inner node.</summary>
    public static void HashLeaf(ReadOnlySpan<byte> chunk, Span<byte> hash)
    {
        Span<byte> full = stackalloc byte[SHA256.HashSizeInBytes + 1];
        SHA256.HashData(chunk, full);
        full[^1] = 1;
        ShortHash.Compute(full, hash);
    }

    private void AddLevels(byte[] level)
    {
        _levels.Add(level);
        while (level.Length > HashBytes)
        {
            level = ParentLevel(level);
            _levels.Add(level);
        }
    }

    private static byte[] ParentLevel(byte[] level)
    {
        var parents = new byte[((level.Length / HashBytes) + 1) / 2 * HashBytes];
        for (var at = 0; at < level.Length; at += 2 * HashBytes)
        {
            if (at + HashBytes == level.Length)
                level.AsSpan(at).CopyTo(parents.AsSpan(at / 2));
            else
                ShortHash.Compute(level.AsSpan(at, 2 * HashBytes), parents.AsSpan(at / 2));
        }

        return parents;
    }
}
