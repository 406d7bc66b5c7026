using System.Collections.Concurrent;
using System.Reflection;

namespace HyperToken.Serialization;

/// <summary>Recognizes the unions of F#, options included. System.Text.Json writes them in its own way, but calls them objects.</summary>
internal static class FSharpUnions
{
    /// <summary>The values of F#'s <c>SourceConstructFlags</c>.</summary>
    private const int KindMask = 31, SumType = 1;

    /// <summary>The types that the process has loaded limit its size.</summary>
    private static readonly ConcurrentDictionary<Type, bool> Known = new();

    public static bool Includes(Type type) =>
        type != typeof(object) && Known.GetOrAdd(type, static type => type.CustomAttributes.Any(MarksUnion));

    private static bool MarksUnion(CustomAttributeData attribute) =>
        attribute.AttributeType.FullName == "Microsoft.FSharp.Core.CompilationMappingAttribute"
        && attribute.ConstructorArguments is [{ Value: int flags }, ..] && (flags & KindMask) == SumType;
}
