using System.Collections.Concurrent;
using System.Dynamic;
using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka;
using Akka.Actor;
using Akka.Routing;
using Akka.Util;
using Google.Protobuf;
using Newtonsoft.Json.Linq;

namespace HyperToken.Serialization;

/// <summary>
/// Decides which types a message may make its receiver create. The constructors and setters of a framework's classes open files and
/// connections, so only its plain types count as data.
/// </summary>
internal static class CreatableTypes
{
    /// <summary>
    /// An application's assembly may have any name, such as <c>Akka.Samples</c>. So the makers of assemblies are compared.
    /// </summary>
    private static readonly HashSet<string?> FrameworkMakers =
        [.. ((Type[])[typeof(ActorSystem), typeof(JToken), typeof(IMessage), typeof(CreatableTypes)]).Select(MakerOf)];

    /// <summary>These classes of the framework and their subclasses are plain, as are its structs and collections.</summary>
    private static readonly Type[] PlainClasses =
    [
        typeof(string), typeof(Uri), typeof(Version), typeof(IPAddress), typeof(IPEndPoint), typeof(Exception), typeof(ExpandoObject),
        typeof(ITuple), typeof(JsonNode), typeof(JsonDocument), typeof(JToken),
        typeof(IActorRef), typeof(ActorPath), typeof(Address), typeof(Status), typeof(Done), typeof(NotUsed), typeof(RouterEnvelope),
    ];

    private static readonly string[] PlainNamespaces = ["System.Collections", "Microsoft.FSharp.Collections", "Microsoft.FSharp.Core"];

    /// <summary>The types that the process has loaded limit their size.</summary>
    private static readonly ConcurrentDictionary<Type, bool> FromFramework = new(), Data = new(), Resources = new();

    /// <summary>Whether a subscription or a member of one type may get an object of the type that a message names.</summary>
    public static bool Allows(Type declared, Type named) =>
        named == declared
        || (named.IsAssignableTo(declared) && IsData(named) && !(Resources.GetOrAdd(named, IsResource) && IsFramework(declared)));

    /// <summary>Whether a type is the application's own or a plain one, and so are its type arguments.</summary>
    public static bool IsData(Type type) => Data.GetOrAdd(type, static type => type.GetElementType() is { } element
        ? IsData(element)
        : (!IsFramework(type) || IsPlain(type)) && type.GenericTypeArguments.All(IsData));

    /// <summary>Whether a type belongs to .NET, Akka.NET, this library or one that they bring along.</summary>
    public static bool IsFramework(Type type) => FromFramework.GetOrAdd(type, static type =>
        MakerOf(type) is var maker
        && (FrameworkMakers.Contains(maker) || maker?.StartsWith("Microsoft", StringComparison.Ordinal) is true));

    /// <summary>An interface or <c>object</c> is never created itself. Each of its values names a type, which is checked in turn.</summary>
    private static bool IsPlain(Type type) =>
        type.IsValueType || type.IsInterface || type == typeof(object) || Array.Exists(PlainClasses, type.IsAssignableTo)
        || Array.Exists(PlainNamespaces, name => type.Namespace?.StartsWith(name, StringComparison.Ordinal) is true)
        || (type.IsAssignableTo(typeof(ISurrogate)) && type.DeclaringType is { } original && IsPlain(original));

    /// <summary>A third party's library cannot be told from a package of messages, but its connections and files are disposable.</summary>
    private static bool IsResource(Type type) => type.GetElementType() is { } element
        ? IsResource(element)
        : (!IsFramework(type) && IsDisposable(type) && HasPrivateFields(type)) || Array.Exists(type.GenericTypeArguments, IsResource);

    private static bool IsDisposable(Type type) =>
        type.IsAssignableTo(typeof(IDisposable)) || type.IsAssignableTo(typeof(IAsyncDisposable));

    private static bool HasPrivateFields(Type type) =>
        TypeMembers.FieldsOf(type).Any(field => !field.IsPublic && !field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal));

    private static string? MakerOf(Type type) => type.Assembly.GetCustomAttribute<AssemblyCompanyAttribute>()?.Company;
}
