using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;

namespace HyperToken.Configuration;

/// <summary>Reads <c>hypertoken.topics.durable</c>, a list of topics with or without options.</summary>
internal static class DurableTopicsSetting
{
    public const string Path = "hypertoken.topics.durable";

    private const string Entry = "entry";
    private const string Example = """a list such as ["orders", {topic = "invoices.>", replicas = 5}]""";

    public static IReadOnlyList<string> Options { get; } =
        ["topic", "replicas", "copies", "min-copies", "in-memory", "keep-for", "keep-bytes", "ignored-types"];

    public static IReadOnlyList<DurableDeclaration> Read(Config config)
    {
        var entries = ReadEntries(config.GetValue(Path)).ToList();
        if (entries.Count > LogFrame.MaxDurableTopics)
            throw Invalid($"a list of {entries.Count}", $"at most {LogFrame.MaxDurableTopics} entries; one pattern can cover many topics");

        var topics = new List<DurableDeclaration>();
        foreach (var topic in entries)
        {
            if (topics.Find(earlier => TopicPattern.Overlap(earlier.Name, topic.Name)) is { } other)
                throw Invalid($"a list in which '{other.Name}' and '{topic.Name}' overlap", "entries that have no topic in common");

            topics.Add(topic);
        }

        // Settings are compared as records, so all empty lists must be the same instance.
        return topics.Count == 0 ? Array.Empty<DurableDeclaration>() : topics;
    }

    public static HyperTokenConfigurationException NeedsCluster() => Invalid(
        "set for a peer outside a cluster",
        "durable topics in an Akka cluster, if only of one node. Start the peer with AddHyperToken, ClusterPeer.StartAsync or --cluster");

    public static HyperTokenConfigurationException NeedsFile(DurableDeclaration topic) => Invalid(
        $"'{topic.Name}' in a single process without a log file, whose stop would lose the accepted messages",
        "hypertoken.log.path (LogPath) with the package HyperToken.Akka.Sqlite, or the topic's in-memory = on (InMemory)");

    private static IEnumerable<DurableDeclaration> ReadEntries(HoconValue? value)
    {
        if (value?.IsArray() == true)
            return value.GetArray().Select(entry => entry.IsObject() ? ReadOptions(entry) : Declare(entry));

        return value?.GetString() is { Length: > 0 } text ? ListText.SplitTopics(text).Select(Declare) : [];
    }

    private static DurableDeclaration Declare(HoconValue? topic) => Declare(topic?.IsString() == true ? topic.GetString() : null);

    private static DurableDeclaration Declare(string? topic) => topic switch
    {
        null or "" => throw Invalid("a list with an entry that names no topic", Example),
        { Length: > LogFrame.MaxDurableNameLength } name =>
            throw Invalid($"'{name}'", $"at most {LogFrame.MaxDurableNameLength} characters in each entry"),
        var name when !TopicPattern.IsValid(name) => throw Invalid($"'{name}'", TopicPattern.SyntaxDescription),
        var name => new DurableDeclaration(name),
    };

    private static DurableDeclaration ReadOptions(HoconValue entry)
    {
        var given = entry.GetObject().Items;
        var topic = Declare(given.GetValueOrDefault("topic"));
        if (given.Keys.Except(Options).FirstOrDefault() is { } unknown)
            throw Invalid($"'{topic.Name}' with the unknown option {unknown}", string.Join(", ", Options));

        var reader = new SettingsReader(entry.AtKey(Entry), Entry);
        var replicas = Option("replicas", name => reader.Int(name, 1, LogFrame.MaxReplicas)) ?? topic.Replicas;
        var minCopies = Option("min-copies", name => reader.Int(name, 1, LogFrame.MaxReplicas));
        var copies = Option("copies", name => reader.Int(name, 1, LogFrame.MaxReplicas))
            ?? Math.Max(minCopies ?? 1, Math.Min(topic.Copies, replicas));
        if (minCopies > copies)
            throw Invalid($"'{topic.Name}' with min-copies {minCopies} and copies {copies}", "min-copies of at most copies");
        if (copies > replicas)
            throw Invalid($"'{topic.Name}' with {copies} copies on {replicas} replicas", "at most as many copies as replicas");

        var declaration = topic with
        {
            Replicas = replicas,
            Copies = copies,
            IsInMemory = Option("in-memory", reader.Flag) ?? false,
            KeepFor = Option("keep-for", _ => LogSection.ReadKeepFor(reader)),
            KeepBytes = Option("keep-bytes", _ => LogSection.ReadKeepBytes(reader)),
            IgnoredTypes = given.ContainsKey("ignored-types") ? [.. reader.Entries("ignored-types")] : topic.IgnoredTypes,
        };
        return minCopies is { } wanted ? declaration with { MinCopies = wanted } : declaration;

        T? Option<T>(string name, Func<string, T> read)
            where T : struct
        {
            try
            {
                return given.ContainsKey(name) ? read(name) : null;
            }
            catch (HyperTokenConfigurationException invalid)
            {
                throw Invalid($"'{topic.Name}' with {name} {invalid.Found}", invalid.Allowed);
            }
        }
    }

    private static HyperTokenConfigurationException Invalid(string found, string allowed) => new(Path, found, allowed);
}
