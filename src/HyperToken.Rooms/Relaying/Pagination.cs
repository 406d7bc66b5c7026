using Google.Protobuf;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Paginates long lists for messages between relays.</summary>
internal static class Pagination
{
    /// <summary>The tag and the length before each item.</summary>
    private const int ItemHeaderBytes = 6;

    /// <summary>Splits items into pages of at most <paramref name="maxBytes"/>. A longer item gets a page of its own.</summary>
    public static IEnumerable<List<TItem>> Split<TItem>(IEnumerable<TItem> items, int maxBytes)
        where TItem : IMessage
    {
        var page = new List<TItem>();
        var bytes = 0;
        foreach (var item in items)
        {
            var size = item.CalculateSize() + ItemHeaderBytes;
            if (bytes + size > maxBytes && page.Count > 0)
            {
                yield return page;
                page = [];
                bytes = 0;
            }

            page.Add(item);
            bytes += size;
        }

        if (page.Count > 0)
            yield return page;
    }

    /// <summary>Returns the pages of a roster. Even an empty roster has one.</summary>
    public static IEnumerable<Roster> RosterOf(IEnumerable<ClientState> clients, ulong version, int maxBytes)
    {
        var pages = Split(clients, maxBytes).DefaultIfEmpty([]).ToArray();
        return pages.Select((page, i) => new Roster { Version = version, Page = (uint)i, IsLast = page == pages[^1], Clients = { page } });
    }
}
