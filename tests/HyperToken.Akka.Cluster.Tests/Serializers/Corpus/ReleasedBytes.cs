using System.IO.Compression;
using System.Text;
using System.Text.Json;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>
/// A sample as commit 2f6d450c wrote it, with Json.NET 13.0.1 or Hyperion. Log files hold such bytes, so never record them again. Missing
/// are the samples that it could not write or read, and those that depend on the time zone.
/// </summary>
internal sealed record ReleasedBytes(string Name, int Seed, int SerializerId, string Latin1)
{
    public static IReadOnlyList<ReleasedBytes> All { get; } = Load();

    public ISample Message => MessageCorpus.All.Single(sample => sample.Name == Name).Create(Seed);

    public byte[] Content => Encoding.Latin1.GetBytes(Latin1);

    public override string ToString() => $"{Name}, seed {Seed}";

    private static ReleasedBytes[] Load()
    {
        var path = Path.Combine(AppContext.BaseDirectory, "ReleasedBytes.json.gz");
        using var json = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<ReleasedBytes[]>(json)!;
    }
}
