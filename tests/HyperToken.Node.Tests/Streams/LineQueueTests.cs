using System.Text;
using HyperToken.Node.Streams;

namespace HyperToken.Node.Tests.Streams;

public sealed class LineQueueTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly TaskCompletionSource _reads = new();
    private readonly StringBuilder _written = new();
    private readonly List<string> _gaps = [];
    private int _room = int.MaxValue;

    [Fact]
    public void A_reader_that_hangs_should_find_a_notice_in_the_place_of_the_lines_that_had_no_room()
    {
        var queue = Queue(maxBytes: 8);
        foreach (var line in (string[])["one", "two", "three", "four", "five"])
            queue.Add(line);

        Assert.Equal("5 lines were lost: the reader is too slow", queue.Drain(TimeSpan.Zero));
        _reads.SetResult();
        Assert.Equal("2 lines were lost: the reader is too slow", queue.Drain(WaitTimeout));
        Assert.Equal("one|two|three|[2 lines were lost: the reader is too slow]|", Written());

        queue.Add("six");
        queue.Drain(WaitTimeout);
        Assert.EndsWith("]|six|", Written());
        Assert.Single(_gaps);
    }

    [Fact]
    public void A_disk_that_has_room_again_should_get_a_notice_on_a_line_of_its_own()
    {
        _reads.SetResult();
        _room = 2;
        var queue = Queue(maxBytes: 100);
        queue.Add("one");
        queue.Add("two");
        queue.Drain(WaitTimeout);
        _room = int.MaxValue;
        queue.Add("three");
        queue.Drain(WaitTimeout);

        Assert.Equal("on|[2 lines were lost: the disk is full]|three|", Written());
        Assert.Equal(["the disk is full"], _gaps);
    }

    [Fact]
    public async Task A_line_that_is_awaited_should_never_be_lost_and_end_with_its_outcome()
    {
        var queue = Queue(maxBytes: 0);
        var (first, second) = (queue.WriteAsync("one"), queue.WriteAsync("two"));
        Assert.False(first.IsCompleted);

        _reads.SetResult();
        Assert.All(await Task.WhenAll(first, second), Assert.Null);
        _room = 0;
        Assert.Equal("the disk is full", await queue.WriteAsync("three"));
        Assert.Equal("one|two|", Written());
        Assert.Null(queue.Drain(WaitTimeout));
    }

    private LineQueue Queue(int maxBytes) => new(new OutputStream(Write), maxBytes, gap => $"[{gap}]") { OnDropping = _gaps.Add };

    private string Written() => _written.ToString().ReplaceLineEndings("|");

    private int Write(ReadOnlySpan<byte> bytes)
    {
        _reads.Task.Wait();
        var count = _room > 0 ? Math.Min(bytes.Length, _room) : throw new IOException("the disk is full");
        _room -= count;
        _written.Append(Encoding.UTF8.GetString(bytes[..count]));
        return count;
    }
}
