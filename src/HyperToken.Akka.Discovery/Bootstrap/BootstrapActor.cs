using Akka.Actor;
using Akka.Cluster;

namespace HyperToken.Discovery.Bootstrap;

/// <summary>Responds to the bootstrap requests of all nodes, including this node's own.</summary>
internal sealed class BootstrapActor : UntypedActor
{
    /// <summary>The name under which other nodes find it.</summary>
    public const string Name = "hypertoken-bootstrap";

    /// <summary>
    /// How long a vote is binding. A node with all votes forms the cluster immediately, so after this time either the cluster exists or its
    /// founder has given up or died.
    /// </summary>
    public static readonly TimeSpan VoteFor = TimeSpan.FromSeconds(10);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly TimeProvider _time;
    private readonly HashSet<Address> _askers = [];
    private NodeKnows _seen = new([], []);
    private (Address Founder, long At)? _vote;

    public BootstrapActor(TimeProvider time) => _time = time;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AskNode when Members is { Count: > 0 } members:
                Sender.Tell(new NodeKnows(members, []));
                break;
            case AskNode when IsLeaving:
                // A leaving node does not respond: it can neither form a cluster nor be joined.
                break;
            case AskNode ask:
                if (_askers.Count < NodeKnows.MaxAddresses)
                    _askers.Add(ask.From);

                Sender.Tell(_seen.Members.Count > 0 ? _seen : new NodeKnows([], [.. _seen.Candidates.Union(_askers)]));
                break;
            case AskVote ask:
                Sender.Tell(new Vote(Grants(ask.Founder)));
                break;
            case NodeKnows seen:
                _seen = seen;
                _askers.Clear();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private bool IsLeaving => _cluster.IsTerminated || _cluster.State.Members.Any(member => member.Address == _cluster.SelfAddress && !CanBeJoined(member));

    private IReadOnlyList<Address> Members =>
        [.. _cluster.State.Members.Except(_cluster.State.Unreachable).Where(CanBeJoined).Select(member => member.Address)];

    private static bool CanBeJoined(Member member) => member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    /// <summary>
    /// A node votes only for the lowest address that it knows, for one founder at a time, and never if it knows of a cluster.
    /// </summary>
    private bool Grants(Address founder)
    {
        if (!_cluster.State.Members.IsEmpty || _seen.Members.Count > 0 || _seen.Candidates.Any(other => Member.AddressOrdering.Compare(other, founder) < 0))
            return false;
        if (_vote is { } vote && vote.Founder != founder && _time.GetElapsedTime(vote.At) < VoteFor)
            return false;

        _vote = (founder, _time.GetTimestamp());
        return true;
    }
}
