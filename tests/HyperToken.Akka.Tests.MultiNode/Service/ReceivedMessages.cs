namespace HyperToken.MultiNode.Service;

/// <summary>The messages that one subscription has received, across all restarts of its node.</summary>
internal sealed class ReceivedMessages
{
    private readonly HashSet<Number> _received = [];
    private readonly Dictionary<(string Node, int Life), int> _highest = [];

    public int Marked { get; private set; }

    public int Repeated { get; private set; }

    /// <summary>The messages that arrived after a message from their publisher's next process.</summary>
    public int Overtaken { get; private set; }

    /// <summary>The first message that was repeated without a mark, or came out of order.</summary>
    public string? Fault { get; private set; }

    public int HighestOf(ServiceNode publisher) => _highest.GetValueOrDefault((publisher.Name, publisher.Life));

    public bool Lacks(Number number) => !_received.Contains(number);

    public void Add(Number number, bool isMarked)
    {
        Marked += isMarked ? 1 : 0;
        if (!_received.Add(number))
        {
            Repeated++;
            Fault ??= isMarked ? null : $"has heard {number} again, without a mark";
            return;
        }

        Overtaken += _highest.ContainsKey((number.Node, number.Life + 1)) ? 1 : 0;
        if (_highest.TryGetValue((number.Node, number.Life), out var highest) && highest > number.Value)
            Fault ??= $"has heard {number} after number {highest}";
        else
            _highest[(number.Node, number.Life)] = number.Value;
    }

    public void ResetCounts() => (Marked, Repeated) = (0, 0);
}
