namespace HyperToken;

/// <summary>The copy that docs/recipes/change-messages.md describes.</summary>
internal sealed class StableNameAttribute(string name) : Attribute
{
    public string Name => name;

    public string[] Aliases { get; set; } = [];
}
