using HyperToken.Simulation.Batches;

namespace HyperToken.Simulation.Tests.Batches;

public sealed class ObjectGraphCopierTests
{
    [Fact]
    public void Each_copy_has_the_shape_of_the_original_and_changes_alone()
    {
        var original = new Node();
        var child = new Node { Children = { original } };
        original.Children.AddRange(child, child);
        original.Touch = child.Count;
        var graph = new ObjectGraphCopier(original, replaced: []);

        var (first, second) = ((Node)graph.Copy([]), (Node)graph.Copy([]));
        first.Touch!();

        Assert.Same(first.Children[0], first.Children[1]);
        Assert.Same(first, first.Children[0].Children[0]);
        Assert.Equal([1, 0, 0], new[] { first, second, original }.Select(node => node.Children[0].Counted));
    }

    [Fact]
    public void Each_copy_gets_its_own_replacements()
    {
        Node replaced = new(), one = new(), other = new();
        var graph = new ObjectGraphCopier(new Node { Children = { replaced }, Touch = replaced.Count }, [replaced]);

        var (first, second) = ((Node)graph.Copy([one]), (Node)graph.Copy([other]));
        second.Touch!();

        Assert.Same(one, first.Children[0]);
        Assert.Same(other, second.Children[0]);
        Assert.Equal([0, 0, 1], new[] { replaced, one, other }.Select(node => node.Counted));
    }

    [Fact]
    public void A_copy_without_a_replacement_for_each_replaced_object_is_refused() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new ObjectGraphCopier(new Node(), replaced: [new Node()]).Copy([]));

    [Fact]
    public void A_set_that_hashes_by_address_is_refused() =>
        Assert.Throws<NotSupportedException>(() => new ObjectGraphCopier(new HashSet<Node> { new() }, replaced: []));

    private sealed class Node
    {
        public List<Node> Children { get; } = [];

        public Action? Touch { get; set; }

        public int Counted { get; private set; }

        public void Count() => Counted++;
    }
}
