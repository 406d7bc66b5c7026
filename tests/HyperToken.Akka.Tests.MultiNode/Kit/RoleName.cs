namespace HyperToken.MultiNode.Kit;

/// <summary>One of the nodes of a spec.</summary>
/// <param name="Name">Its name in the spec.</param>
public sealed record RoleName(string Name);
