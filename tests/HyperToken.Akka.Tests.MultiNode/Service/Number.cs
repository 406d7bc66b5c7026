namespace HyperToken.MultiNode.Service;

/// <summary>A message of the service. It travels as text, between the nodes and to the spec.</summary>
/// <param name="Node">The node that has published it.</param>
/// <param name="Life">Counts that node's processes, from 1.</param>
/// <param name="Value">Counts that process's messages, from 1.</param>
internal readonly record struct Number(string Node, int Life, int Value)
{
    public static Number Parse(string text) =>
        text.Split('/') is [var node, var life, var value]
            ? new(string.Intern(node), int.Parse(life), int.Parse(value))
            : throw new FormatException(text);

    public override string ToString() => $"{Node}/{Life}/{Value}";
}
