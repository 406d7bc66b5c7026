using System.Reflection;
using System.Text.RegularExpressions;
using HyperToken.Actors;
using HyperToken.Messaging;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Tests.Shared;
using HyperToken.TopicHosts;

namespace HyperToken.Tests;

/// <summary>
/// Dependencies point one way: a namespace uses only its own layer and those below. A public type keeps the namespace in which it was
/// released, so the test takes every type's layer from its folder.
/// </summary>
public sealed partial class DependencyTests
{
    /// <summary>The project's own folder and namespace have the handle, <see cref="HyperTokenPeer"/>, and what starts it.</summary>
    private const string Handle = "";

    /// <summary>The lowest layer comes first.</summary>
    private static readonly string[] Layers =
    [
        "Common", "Configuration", "Storage", "Runtime", "LifeCycle",

        // The parts of a peer.
        "Transport", "FanOut", "Actors", "Stopping",

        // The log and the topics, which attach to a peer as any protocol does.
        "Serialization", "TopicHosts",

        // Applications start these around a peer.
        Handle, "Bootstrap", "Topics", "Operations", "Facade",
    ];

    private static readonly Dictionary<string, SourceFile> FilesByType = ReadFiles();

    private static readonly TypeUse[] Uses = [.. TypeUse.In(typeof(HyperTokenPeer).Assembly).Where(IsInSource)];

    [Fact]
    public void A_namespace_should_use_only_its_own_layer_and_those_below() =>
        Assert.Equal([], Uses.Where(use => LayerOf(use.User) < LayerOf(use.Used)));

    [Fact]
    public void A_peer_should_know_nothing_of_logs_topics_or_rooms()
    {
        // The settings and the files of all parts are in one place.
        string[] folders = [.. Layers.TakeWhile(layer => layer != "Serialization").Except(["Configuration", "Storage"])];
        var users = TypeUse.Between(typeof(HyperTokenPeer).Assembly, typeof(MessagingNode).Assembly).Where(IsInSource).ToArray();

        Assert.Contains(users, use => use.User == typeof(MessagingProtocol));
        Assert.Equal([], users.Where(use => folders.Contains(Layers[LayerOf(use.User)])));
        Assert.DoesNotContain("HyperToken.Rooms", typeof(HyperTokenPeer).Assembly.GetReferencedAssemblies().Select(each => each.Name));
    }

    [Fact]
    public void Only_the_classes_that_assemble_a_peer_should_take_all_its_parts() => Assert.Equal(
        [nameof(HyperTokenExtension), nameof(HyperTokenGuardian), nameof(HyperTokenPeer), nameof(PeerActor)],
        Uses.Where(use => use.Used == typeof(PeerBlueprint) && use.User != use.Used).Select(use => use.User.Name).Distinct().Order());

    [Fact]
    public void A_namespace_should_follow_its_folder_unless_a_public_type_was_released_in_it()
    {
        var misplaced = FilesByType.Values.Where(file => !file.HasPublicType && LayerIn(file.Namespace) != file.Layer);

        Assert.Equal([], misplaced.Select(file => file.Path).Distinct());

        static string LayerIn(string name) => name.Split('.').ElementAtOrDefault(1) ?? Handle;
    }

    [Fact]
    public void Nobody_should_set_a_property_of_the_handle()
    {
        var properties = typeof(HyperTokenPeer).GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);

        Assert.Equal([], properties.Where(property => property.SetMethod?.ReturnParameter.GetRequiredCustomModifiers() is []));
    }

    private static bool IsInSource(TypeUse use) => IsOurs(use.User) && IsOurs(use.Used);

    /// <summary>Source generators add types in other namespaces.</summary>
    private static bool IsOurs(Type type) => type.Namespace!.StartsWith("HyperToken", StringComparison.Ordinal);

    private static int LayerOf(Type type)
    {
        var file = FilesByType[$"{type.Namespace}.{type.Name.Split('`')[0]}"];
        var layer = Array.IndexOf(Layers, file.Layer);
        return layer >= 0 ? layer : throw new InvalidOperationException($"{file.Path} has no layer.");
    }

    private static Dictionary<string, SourceFile> ReadFiles()
    {
        Dictionary<string, SourceFile> files = [];
        var project = Repository.PathOf("src/HyperToken.Akka");
        foreach (var path in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories))
        {
            var layer = Path.GetRelativePath(project, path).Split(Path.DirectorySeparatorChar) is [var folder, _, ..] ? folder : Handle;
            var code = layer is "bin" or "obj" ? "" : File.ReadAllText(path);
            var types = TypeDeclaration().Matches(code);
            var hasPublicType = types.Any(type => type.Groups["access"].Value == "public");
            var file = new SourceFile(path, layer, NamespaceDeclaration().Match(code).Groups[1].Value, hasPublicType);
            foreach (Match type in types)
                files[$"{file.Namespace}.{type.Groups["name"].Value}"] = file;
        }

        return files;
    }

    [GeneratedRegex(@"^namespace (.+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceDeclaration();

    [GeneratedRegex(
        @"^(?<access>public|internal) (\w+ )*?(class|record struct|record|struct|interface|enum|delegate \S+) (?<name>\w+)",
        RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    private sealed record SourceFile(string Path, string Layer, string Namespace, bool HasPublicType);
}
