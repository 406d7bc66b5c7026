using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace HyperToken.Packages.Tests;

/// <summary>
/// The protocol does no I/O and owns no clock, thread, task or random source. The test reads the compiled assembly, so no
/// spelling can evade it.
/// </summary>
public sealed class PurityTests
{
    private static readonly string[] ForbiddenNamespaces =
    [
        "Akka", "System.Net", "System.Threading", "System.Timers", "System.IO", "System.Diagnostics", "System.Reflection.Emit", "Microsoft",
    ];

    /// <summary>Forbidden types, and single members of types that are otherwise allowed.</summary>
    private static readonly string[] ForbiddenMembers =
    [
        "System.Random", "System.Console", "System.TimeProvider", "System.AppDomain",
        "System.DateTime.get_Now", "System.DateTime.get_UtcNow", "System.DateTime.get_Today",
        "System.DateTimeOffset.get_Now", "System.DateTimeOffset.get_UtcNow",
        "System.Environment", "System.Guid.NewGuid", "System.Guid.CreateVersion7", "System.GC.Collect",
        "System.Security.Cryptography.RandomNumberGenerator",
    ];

    /// <summary>Exceptions from these rules, each with its reason.</summary>
    private static readonly string[] Allowed =
    [
        // Attributes for the compiler.
        "System.Diagnostics.CodeAnalysis",
        "System.Diagnostics.DebuggableAttribute",
        "System.Diagnostics.DebuggerBrowsableAttribute",
        "System.Diagnostics.DebuggerNonUserCodeAttribute",
        "System.Diagnostics.DebuggerBrowsableState",
        "System.Diagnostics.DebuggerDisplayAttribute",
        "System.Diagnostics.DebuggerHiddenAttribute",

        // Iterators and records check which thread calls them. Nothing waits.
        "System.Environment.get_CurrentManagedThreadId",

        // A handler reads its lease and its token on its own thread. Neither waits, and nothing here sets a timer for the token.
        "System.Threading.Volatile",
        "System.Threading.CancellationTokenSource..ctor",

        // Addresses are compared, not contacted.
        "System.Net.IPAddress",
        "System.Net.IPEndPoint",
        "System.Net.IPNetwork",
        "System.Net.Sockets.AddressFamily",

        // The MessagePack package throws it where a message is cut short.
        "System.IO.EndOfStreamException",

        // Client messages are compressed. The runtime offers that only on streams, and these streams are in memory.
        "System.IO.Compression.CompressionLevel",
        "System.IO.Compression.CompressionMode",
        "System.IO.Compression.ZLibStream",
        "System.IO.InvalidDataException",
        "System.IO.IOException",
        "System.IO.MemoryStream",
        "System.IO.Stream",

        // Durable topics in memory are compressed, from one buffer into another.
        "System.IO.Compression.BrotliDecoder",
        "System.IO.Compression.BrotliEncoder",
    ];

    public static TheoryData<string> Core => ["HyperToken.Overlay", "HyperToken.Messaging", "HyperToken.Rooms"];

    [Theory]
    [MemberData(nameof(Core))]
    public void The_core_should_reference_nothing_but_the_runtime_protobuf_and_MessagePack(string assembly)
    {
        var (metadata, file) = Open(assembly);
        using (file)
        {
            var assemblies = metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name));
            Assert.All(assemblies, name => Assert.True(
                name is "Google.Protobuf" or "MessagePack" or "HyperToken.Overlay" || name.StartsWith("System.", StringComparison.Ordinal),
                $"{name} is referenced."));
        }
    }

    [Theory]
    [MemberData(nameof(Core))]
    public void The_core_should_use_no_forbidden_type_or_member(string assembly)
    {
        var (metadata, file) = Open(assembly);
        using (file)
        {
            var used = Types(metadata).Concat(Members(metadata)).ToList();
            Assert.Contains("System.Security.Cryptography.SHA256", used);
            Assert.Equal([], used.Where(IsForbidden).ToArray());
        }
    }

    [Theory]
    [InlineData("Akka.Actor.IActorRef")]
    [InlineData("System.Net.Sockets.Socket")]
    [InlineData("System.Threading.Tasks.Task`1")]
    [InlineData("System.Threading.Thread.Sleep")]
    [InlineData("System.Threading.Timer")]
    [InlineData("System.Diagnostics.Stopwatch.GetTimestamp")]
    [InlineData("System.Random.get_Shared")]
    [InlineData("System.DateTime.get_UtcNow")]
    [InlineData("System.Environment.get_TickCount64")]
    [InlineData("System.IO.File.OpenRead")]
    [InlineData("System.IO.StreamReader")]
    [InlineData("System.IO.Compression.ZipFile.OpenRead")]
    public void The_check_should_catch_what_it_is_for(string name) => Assert.True(IsForbidden(name));

    [Theory]
    [InlineData("System.DateTime.AddDays")]
    [InlineData("System.TimeSpan.FromSeconds")]
    [InlineData("System.RandomNumbers")]
    [InlineData("System.Diagnostics.CodeAnalysis.NotNullWhenAttribute")]
    public void The_check_should_let_the_harmless_pass(string name) => Assert.False(IsForbidden(name));

    /// <summary>The type of an allowed member may be named. Its other members stay forbidden.</summary>
    private static bool IsForbidden(string name) =>
        !Allowed.Any(allowed =>
            $"{name}.".StartsWith(allowed + ".", StringComparison.Ordinal) || allowed.StartsWith(name + ".", StringComparison.Ordinal))
        && ForbiddenNamespaces.Concat(ForbiddenMembers).Any(part => $"{name}.".StartsWith(part + ".", StringComparison.Ordinal));

    private static (MetadataReader Metadata, PEReader File) Open(string assembly)
    {
        var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, $"{assembly}.dll")));
        return (file.GetMetadataReader(), file);
    }

    private static IEnumerable<string> Types(MetadataReader metadata) =>
        metadata.TypeReferences.Select(handle => NameOf(metadata, metadata.GetTypeReference(handle)));

    /// <summary>Returns the referenced members, including those of constructed generic types.</summary>
    private static IEnumerable<string> Members(MetadataReader metadata)
    {
        foreach (var handle in metadata.MemberReferences)
        {
            var member = metadata.GetMemberReference(handle);
            if (member.Parent.Kind == HandleKind.TypeReference)
            {
                var type = metadata.GetTypeReference((TypeReferenceHandle)member.Parent);
                yield return $"{NameOf(metadata, type)}.{metadata.GetString(member.Name)}";
            }
        }
    }

    private static string NameOf(MetadataReader metadata, TypeReference type)
    {
        var name = metadata.GetString(type.Name);
        if (type.ResolutionScope.Kind == HandleKind.TypeReference)
            return $"{NameOf(metadata, metadata.GetTypeReference((TypeReferenceHandle)type.ResolutionScope))}.{name}";

        var space = metadata.GetString(type.Namespace);
        return space.Length == 0 ? name : $"{space}.{name}";
    }
}
