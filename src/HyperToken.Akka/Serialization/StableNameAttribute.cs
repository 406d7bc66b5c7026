namespace HyperToken;

/// <summary>
/// Gives a type the name that messages carry in the place of its .NET name, so that it can be renamed or moved. It works with JSON in
/// topics, and with the package HyperToken.Akka.Hyperion. A nested type's name begins with its outer type's stable name.
/// </summary>
/// <remarks>The attribute is recognized by its full name, so an assembly of messages can declare its own copy.</remarks>
/// <param name="name">A name of the form <c>Namespace.Type, Assembly</c>. For a renamed type, this is the .NET name that it had.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum | AttributeTargets.Interface, Inherited = false)]
public sealed class StableNameAttribute(string name) : Attribute
{
    /// <summary>The name that is written and read.</summary>
    public string Name => name;

    /// <summary>Further names of the same form that are read as this type, but never written.</summary>
    public string[] Aliases { get; set; } = [];
}
