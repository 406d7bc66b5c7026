using System.Text;
using HyperToken.Bootstrap;
using HyperToken.Seeds;

namespace HyperToken.Tests.Seeds;

public sealed class SeedSourceTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("ws://127.0.0.1:4100/overlay", "ws://127.0.0.1:4100/overlay")]
    [InlineData("ws://127.0.0.1:4100", "ws://127.0.0.1:4100/overlay")]
    [InlineData("wss://relay.example.com", "wss://relay.example.com/overlay")]
    [InlineData("wss://relay.example.com/elsewhere", "wss://relay.example.com/elsewhere")]
    [InlineData("localhost:4100", "ws://localhost:4100/overlay")]
    [InlineData("[::1]:4100", "ws://[::1]:4100/overlay")]
    [InlineData("WS://Relay.Example:4100/", "ws://relay.example:4100/overlay")]
    [InlineData("ws://münchen.test", "ws://xn--mnchen-3ya.test/overlay")]
    [InlineData("dns://127.0.0.1:4100", "ws://127.0.0.1:4100/overlay")]
    [InlineData("dns://127.0.0.1:4100/elsewhere", "ws://127.0.0.1:4100/elsewhere")]
    [InlineData("dns://[::1]:4100", "ws://[::1]:4100/overlay")]
    public async Task A_valid_source_should_resolve_to_addresses(string text, string address)
    {
        Assert.True(SeedSource.TryParse(text, out var source));
        Assert.Equal([address], await source.FindAsync(default));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("relay.example.com")]
    [InlineData("http://relay.example.com")]
    [InlineData("dns://name.without.port")]
    [InlineData("file:")]
    public void An_invalid_source_should_be_rejected(string? text) => Assert.False(SeedSource.TryParse(text, out _));

    [Fact]
    public async Task A_file_should_be_read_again_each_time()
    {
        Assert.True(SeedSource.TryParse($"file:{_path}", out var source));
        File.WriteAllText(_path, "# seeds\r\n\r\n  ws://127.0.0.1:1\r\nnonsense\r\nws://127.0.0.1:1/overlay\r\n");
        Assert.Equal(["ws://127.0.0.1:1/overlay"], await source.FindAsync(default));
        File.WriteAllText(_path, "wss://a.example/overlay\nws://127.0.0.1:2/overlay");
        Assert.Equal(["wss://a.example/overlay", "ws://127.0.0.1:2/overlay"], await source.FindAsync(default));
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\r\n")]
    [InlineData("utf-8", "\r")]
    public async Task A_file_should_be_read_as_people_type_and_save_it(string encoding, string lineEnd)
    {
        string[] lines =
        [
            "# our relays", "127.0.0.1:4300", "", "  ws://127.0.0.1:4301   # the second one", "\"WS://localhost:4302/\",",
            "ws://[::1]:4303\t#", "ws://a.example/x#y",
        ];
        var saved = Encoding.GetEncoding(encoding);
        File.WriteAllBytes(_path, [.. saved.GetPreamble(), .. saved.GetBytes(string.Join(lineEnd, lines))]);

        var list = await AddressFile.ReadAsync(_path, default);

        Assert.Equal(
            [
                "ws://127.0.0.1:4300/overlay", "ws://127.0.0.1:4301/overlay",
                "ws://localhost:4302/overlay", "ws://[::1]:4303/overlay", "ws://a.example/x",
            ],
            list.Addresses);
        Assert.Null(list.Warning);
    }

    [Fact]
    public async Task Ignored_lines_of_a_file_should_cause_a_warning()
    {
        Assert.Equal(
            (1000, $"{_path} has more than 1000 addresses. Those from line 1002 on are not used."),
            await ReadAsync(Enumerable.Range(0, 1200).Select(i => $"ws://127.0.0.1:1/{i}").Prepend("#")));
        Assert.Equal(
            (1, $"{_path} has a line that is not an address and is skipped, line 2. Addresses look like ws://host:port/overlay."),
            await ReadAsync(["ws://127.0.0.1:1", "nonsense"]));
    }

    [Theory]
    [InlineData("# für uns", 1, "it is not UTF-8.")]
    [InlineData("#", 1 << 20, "it is larger than 1 MiB.")]
    public async Task A_file_that_is_too_large_or_not_UTF_8_should_be_refused(string comment, int count, string said)
    {
        File.WriteAllLines(_path, Enumerable.Repeat(comment, count).Prepend("ws://127.0.0.1:1"), Encoding.Latin1);
        Assert.True(SeedSource.TryParse($"file:{_path}", out var source));

        Assert.StartsWith(
            $"The file of bootstrap peers {_path} cannot be read: {said}",
            (await Assert.ThrowsAsync<SeedException>(() => source.FindAsync(default))).Message);
    }

    private async Task<(int Count, string? Warning)> ReadAsync(IEnumerable<string> lines)
    {
        File.WriteAllLines(_path, lines);
        var list = await AddressFile.ReadAsync(_path, default);
        Assert.All(list.Addresses, address => Assert.StartsWith("ws://127.0.0.1:1/", address));
        return (list.Addresses.Count, list.Warning);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("\n", false)]
    [InlineData("\ufeff# Peers known last, for the next start.\r\n", false)]
    [InlineData("# notes\nnone yet", false)]
    [InlineData("\ufeffws://127.0.0.1:4300/overlay\r\n", false)]
    [InlineData("\nmy notes", true)]
    public async Task A_file_of_contacts_should_not_replace_something_else(string text, bool isOfOthers)
    {
        File.WriteAllText(_path, text);
        Assert.Equal(isOfOthers, (await AddressFile.ReadAsync(_path, default)).HasUnrelatedContent);
    }

    [Fact]
    public async Task A_source_without_an_answer_should_say_which_and_why()
    {
        Assert.True(SeedSource.TryParse($"file:{_path}.none", out var missing));
        Assert.StartsWith(
            $"The file of bootstrap peers {_path}.none cannot be read: ",
            (await Assert.ThrowsAsync<SeedException>(() => missing.FindAsync(default))).Message);
        Assert.True(SeedSource.TryParse($"file:{_path}", out var empty));
        Assert.StartsWith(
            $"The file of bootstrap peers {_path} has no line like ",
            (await Assert.ThrowsAsync<SeedException>(() => empty.FindAsync(default))).Message);

        // A label of 64 letters fits into no DNS question, so the resolver fails without asking a server.
        var name = $"{new string('x', 64)}.invalid";
        Assert.True(SeedSource.TryParse($"dns://{name}:4100", out var unknown));
        Assert.StartsWith(
            $"The name {name} has no address: ", (await Assert.ThrowsAsync<SeedException>(() => unknown.FindAsync(default))).Message);
    }
}
