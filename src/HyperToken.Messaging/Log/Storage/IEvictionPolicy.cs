using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>Tells a store which entries subscriptions wait for. Those outlast <c>keep-for</c>, and are evicted last.</summary>
internal interface IEvictionPolicy
{
    /// <summary>Whether any subscription has yet to read a part of a range. If not, the store may evict it without another call.</summary>
    bool HasUnread(StreamId stream, ulong first, ulong last);

    /// <summary>
    /// Moves a search for entries to evict past those that <see cref="TryKeep"/> has kept, and that are still awaited. The search continues
    /// after the returned sequence number, which is at least <paramref name="after"/>.
    /// </summary>
    ulong SkipKept(StreamId stream, ulong after);

    /// <summary>Returns true if a subscription waits for an entry.</summary>
    /// <param name="entry">The entry that the store would evict next.</param>
    /// <param name="after">The end of the preceding entry that stays in the store, or 0.</param>
    bool TryKeep(LogEntry entry, ulong after);

    /// <summary>Records that the store evicts an entry, awaited or not. It does no harm if the transaction then fails.</summary>
    void OnEvicted(LogEntry entry);
}
