using System.IO.Compression;
using System.Text;
using System.Text.Json;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>
/// A message as a release wrote it, with Json.NET 13.0.1 or Hyperion. Log files hold such bytes, so never record them again. Missing are
/// the samples that it could not write or read, and those that depend on the time zone.
/// </summary>
/// <param name="Name">A sample of <see cref="MessageCorpus"/>, or one of the <see cref="JsonNetMessages"/>.</param>
/// <param name="Seed">The seed of the sample.</param>
/// <param name="SerializerId">The serializer that wrote it.</param>
/// <param name="Latin1">The bytes.</param>
/// <param name="Arrived">The <see cref="State"/> that the release read. Null for a sample.</param>
internal sealed record ReleasedBytes(string Name, int Seed, int SerializerId, string Latin1, string[]? Arrived)
{
    /// <summary>JSON as Akka.NET's own serializer reads it, and Hyperion.</summary>
    public static IReadOnlyList<ReleasedBytes> Of2f6d450c { get; } = Load("2f6d450c");

    /// <summary>JSON with the values that Akka.NET loses, with and without <c>fast-json</c>.</summary>
    public static IReadOnlyList<ReleasedBytes> Of9c241c00 { get; } = Load("9c241c00");

    public ISample Message => MessageCorpus.All.Single(sample => sample.Name == Name).Create(Seed);

    public TopicMessage Stored => new("topic", SerializerId, "", Encoding.Latin1.GetBytes(Latin1), "");

    public override string ToString() => $"{Name}, seed {Seed}";

    private static ReleasedBytes[] Load(string commit)
    {
        var path = Path.Combine(AppContext.BaseDirectory, $"{commit}.json.gz");
        using var json = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<ReleasedBytes[]>(json)!;
    }
}
