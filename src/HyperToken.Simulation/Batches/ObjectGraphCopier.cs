using System.Runtime.CompilerServices;

namespace HyperToken.Simulation.Batches;

/// <summary>
/// Deep-copies an object graph by reflecting over fields, so the protocol's classes need no copy code and new state cannot be overlooked.
/// Deep-copy libraries would also copy the contacts and tables, which are immutable and take most of the memory.
/// </summary>
/// <remarks>The constructor walks the graph once and records the target of each reference, so making a copy needs no lookups.</remarks>
internal sealed class ObjectGraphCopier
{
    /// <summary>Stands in for the number of an object that needs no copy, and for null.</summary>
    private const int Shared = -1;

    // The objects by number. Those that a copy replaces come first, and then the root.
    private readonly List<object> _originals = [];
    private readonly int _rootNumber;
    private readonly List<int> _cloned = [];
    private readonly List<(int Number, int Target)> _delegates = [];

    // The objects that hold references, and in the same order the number of the object that each reference leads to.
    private readonly List<(int Number, Action<IReferenceVisitor, object> VisitAll)> _holders = [];
    private readonly List<int> _targets = [];

    /// <summary>Walks a graph. It must not change from now on.</summary>
    /// <param name="root">The original.</param>
    /// <param name="replaced">Objects that are not copied, because each copy gets replacements for them.</param>
    public ObjectGraphCopier(object root, object[] replaced)
    {
        _rootNumber = replaced.Length;
        new GraphWalker(this, replaced).WalkFrom(root);
    }

    /// <summary>Returns a copy of the root. Several threads may call this at once.</summary>
    /// <param name="replacements">One replacement for each replaced object, in the same order.</param>
    public object Copy(object[] replacements)
    {
        // The root's number is also the count of the replaced objects, which precede it.
        ArgumentOutOfRangeException.ThrowIfNotEqual(replacements.Length, _rootNumber);
        var copies = new object[_originals.Count];
        replacements.CopyTo(copies, 0);
        foreach (var number in _cloned)
            copies[number] = ShallowCopyOf(_originals[number]);
        foreach (var (number, target) in _delegates)
            copies[number] = Delegate.CreateDelegate(_originals[number].GetType(), copies[target], ((Delegate)_originals[number]).Method);

        var redirection = new Redirection(_targets, copies);
        foreach (var (number, visitAll) in _holders)
            visitAll(redirection, copies[number]);

        return copies[_rootNumber];
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "MemberwiseClone")]
    private static extern object ShallowCopyOf(object original);

    /// <summary>Numbers the objects of the graph.</summary>
    private sealed class GraphWalker : IReferenceVisitor
    {
        private readonly Dictionary<object, int> _numbers = new(ReferenceEqualityComparer.Instance);
        private readonly Stack<(int Number, Action<IReferenceVisitor, object> VisitAll)> _open = new();
        private readonly ObjectGraphCopier _copier;

        public GraphWalker(ObjectGraphCopier copier, object[] replaced)
        {
            _copier = copier;
            foreach (var original in replaced)
                Add(original);
        }

        public void WalkFrom(object root)
        {
            GetOrAssignNumber(root);
            while (_open.TryPop(out var holder))
            {
                _copier._holders.Add(holder);
                holder.VisitAll(this, _copier._originals[holder.Number]);
            }
        }

        public void Visit(ref object? reference) => _copier._targets.Add(GetOrAssignNumber(reference));

        private int GetOrAssignNumber(object? original)
        {
            if (original is null or Array { Length: 0 })
                return Shared;
            if (original is Delegate call)
                return GetOrAssignNumber(call);

            var layout = ObjectLayout.Of(original.GetType());
            if (layout.IsImmutable)
                return Shared;
            if (_numbers.TryGetValue(original, out var number))
                return number;

            number = Add(original);
            _copier._cloned.Add(number);
            if (layout.VisitAll is not null)
                _open.Push((number, layout.VisitAll));

            return number;
        }

        private int GetOrAssignNumber(Delegate call)
        {
            var target = GetOrAssignNumber(call.Target);
            if (target == Shared)
                return Shared;

            _copier._delegates.Add((Add(call), target));
            return _copier._delegates[^1].Number;
        }

        private int Add(object original)
        {
            _copier._originals.Add(original);
            return _numbers[original] = _copier._originals.Count - 1;
        }
    }

    /// <summary>
    /// Redirects references from the originals to their copies. Visits them in the same order as <see cref="GraphWalker"/>.
    /// </summary>
    private sealed class Redirection(List<int> targets, object[] copies) : IReferenceVisitor
    {
        private int _next;

        public void Visit(ref object? reference)
        {
            if (targets[_next++] is var target and not Shared)
                reference = copies[target];
        }
    }
}
