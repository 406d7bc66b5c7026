using System.Text;
using System.Text.Json;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Does what <c>hypertoken-forwarding.js</c> does on one connection of a page, in virtual time, and with its faults.</summary>
internal sealed class VirtualForwarder(ForwardingRoom room, VirtualVisitor visitor, VirtualPage page) : IPageSocket
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan ConnectTime = TimeSpan.FromMilliseconds(300);

    private readonly Dictionary<long, VirtualChannel> _links = [];
    private readonly List<Entry> _inbox = [];
    private Entry? _announced;
    private long _lastPayload;
    private long _got;
    private Instant _lineFreeAt;

    public VirtualVisitor Visitor => visitor;

    public VirtualChannel? Uplink => _links.Values.FirstOrDefault(link => link.Child == this);

    public IEnumerable<VirtualVisitor> Children =>
        _links.Values.Where(link => link.Parent == this && link.Child is not null).Select(link => link.Child!.Visitor);

    public void Receive(ReadOnlyMemory<byte> message)
    {
        room.RelayBytes += message.Length + WebSocketHead.LengthFor(message.Length);
        if (message.Span.StartsWith("{\"type\":\"relay:forwarding\""u8))
        {
            Follow(JsonElement.Parse(message.Span));
            return;
        }

        var entry = _announced ?? Reserve(new Entry(_lastPayload, [], ""));
        _announced = null;
        Fill(entry, message);
    }

    public void Close() => _links.Clear();

    public void Report(string events = "", string more = "") =>
        page.Send(Encoding.UTF8.GetBytes($$"""{"type":"relay:forwarding","got":{{_got}},"events":[{{events}}]{{more}}}"""));

    public void ReportStatistics(double bandwidth, double loss = 0) =>
        Report(more: $",\"stats\":{JsonSerializer.Serialize(new { bandwidth, loss })}");

    private void Follow(JsonElement notice)
    {
        var field = notice.EnumerateObject().ElementAt(1);
        var number = field.Value.GetInt64();
        var entry = new Entry(
            number, JsonFields.FieldOf(notice, "to").Deserialize<long[]>() ?? [], JsonFields.TextOf(notice, "hash") ?? "");
        switch (field.Name)
        {
            case "link":
                Connect(room.ChannelOf(page.Relay!, number), notice.GetProperty("isParent").GetBoolean());
                break;
            case "unlink":
                Assert.True(_links.Remove(number));
                break;
            case "signal":
                visitor.Signals++;
                break;
            case "expect":
                Uplink!.Expected.Enqueue((number, Reserve(entry).Hash));
                break;
            case "copy":
                _announced = number > _lastPayload ? Reserve(entry) : Missing(number) ?? entry;
                break;
        }
    }

    private void Connect(VirtualChannel link, bool isParent)
    {
        (link.Parent, link.Child) = isParent ? (this, link.Child) : (link.Parent, this);
        _links.Add(link.Id, link);

        // About the length of a description with its candidates.
        Report($"[{link.Id},\"signal\",\"{new string('x', 1500)}\"]");
        room.Network.After(ConnectTime, () =>
        {
            if (IsUp(link) && visitor.Fault != PageFault.Unreachable)
                Report($"[{link.Id},\"open\"]");
        });
    }

    private static bool IsUp(VirtualChannel link) =>
        link.Parent?._links.ContainsKey(link.Id) == true && link.Child?._links.ContainsKey(link.Id) == true;

    private Entry? Missing(long number) => _inbox.Find(entry => entry.Number == number && entry.Content is null);

    private Entry Reserve(Entry entry)
    {
        _lastPayload = entry.Number;
        _inbox.Add(entry);
        return entry;
    }

    private void Fill(Entry entry, ReadOnlyMemory<byte> content)
    {
        entry.Content = content;
        while (_inbox is [{ Content: { } next } first, ..])
        {
            _inbox.RemoveAt(0);
            foreach (var link in first.Links.Where(_links.ContainsKey))
                Upload(_links[link], next);

            page.Client.Receive(next, room.Network.Now);
        }
    }

    private void Upload(VirtualChannel link, ReadOnlyMemory<byte> content)
    {
        if (visitor.Fault == PageFault.Stalls)
            return;

        if (visitor.Fault == PageFault.Corrupts)
        {
            var changed = content.ToArray();
            changed[room.Network.Random.Next(changed.Length)] ^= 1;
            content = changed;
        }

        var now = room.Network.Now;
        _lineFreeAt = Instant.Max(_lineFreeAt, now) + TimeSpan.FromSeconds(content.Length / ForwardingRoom.Upload);
        room.Network.After(_lineFreeAt - now + Delay, () => link.Child!.Download(link, content));
    }

    private void Download(VirtualChannel link, ReadOnlyMemory<byte> content)
    {
        if (!IsUp(link) || link.HasFailed)
            return;

        // The queue is empty if a page receives a payload that the relay has not announced to it.
        var (number, hash) = link.Expected.Dequeue();
        link.HasFailed = visitor.Fault == PageFault.Accuses || room.HashOf(content) != hash;
        if (link.HasFailed)
        {
            Report($"[{link.Id},\"corrupt\"]");
            return;
        }

        _got = visitor.Fault == PageFault.NeverConfirms ? _got : number;
        Report();
        if (Missing(number) is { } entry)
            Fill(entry, content);
    }

    private sealed record Entry(long Number, long[] Links, string Hash)
    {
        public ReadOnlyMemory<byte>? Content { get; set; }
    }
}

/// <summary>A data channel between two pages.</summary>
internal sealed class VirtualChannel(long id)
{
    public long Id => id;

    public VirtualForwarder? Parent { get; set; }

    public VirtualForwarder? Child { get; set; }

    public bool HasFailed { get; set; }

    public Queue<(long Number, string Hash)> Expected { get; } = [];
}
