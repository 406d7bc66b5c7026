using Akka.Actor;
using Akka.Cluster;

namespace HyperToken.Discovery.Bootstrap;

/// <summary>
/// Responds to the requests of every node's <see cref="ClusterBootstrap"/>, including this node's own. The nodes vote for a founder: the
/// node that will form the cluster.
/// </summary>
internal sealed class BootstrapActor : UntypedActor
{
    /// <summary>The name under which other nodes find it.</summary>
    public const string Name = "hypertoken-bootstrap";

    /// <summary>
    /// How long a vote is binding. A node with all votes forms the cluster immediately, so after this time either the cluster exists or its
    /// founder has given up or died.
    /// </summary>
    public static readonly TimeSpan VoteLifetime = TimeSpan.FromSeconds(10);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly TimeProvider _time;
    private readonly HashSet<Address> _requesters = [];
    private KnownNodes _seen = new([], []);
    private (Address Founder, long At)? _vote;

    public BootstrapActor(TimeProvider time) => _time = time;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case KnownNodesRequest when Members is { Count: > 0 } members:
                Sender.Tell(new KnownNodes(members, []));
                break;
            case KnownNodesRequest when IsLeaving:
                // A leaving node does not respond: it can neither form a cluster nor be joined.
                break;
            case KnownNodesRequest ask:
                if (_requesters.Count < KnownNodes.MaxAddresses)
                    _requesters.Add(ask.From);

                Sender.Tell(_seen.Members.Count > 0 ? _seen : new KnownNodes([], [.. _seen.Candidates.Union(_requesters)]));
                break;
            case VoteRequest ask:
                Sender.Tell(new Vote(TryGrantVote(ask.Founder)));
                break;

            // This node's ClusterBootstrap reports the result of its latest round.
            case KnownNodes seen:
                _seen = seen;
                _requesters.Clear();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private bool IsLeaving =>
        _cluster.IsTerminated || _cluster.State.Members.Any(member => member.Address == _cluster.SelfAddress && !CanBeJoined(member));

    private IReadOnlyList<Address> Members =>
        [.. _cluster.State.Members.Except(_cluster.State.Unreachable).Where(CanBeJoined).Select(member => member.Address)];

    private static bool CanBeJoined(Member member) => member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    /// <summary>
    /// Grants or denies this node's vote. A node votes for one founder at a time, and never if it knows of a cluster or its latest round
    /// found a candidate whose address is lower than that founder's.
    /// </summary>
    private bool TryGrantVote(Address founder)
    {
        if (!_cluster.State.Members.IsEmpty
            || _seen.Members.Count > 0
            || _seen.Candidates.Any(other => Member.AddressOrdering.Compare(other, founder) < 0))
            return false;
        if (_vote is { } vote && vote.Founder != founder && _time.GetElapsedTime(vote.At) < VoteLifetime)
            return false;

        _vote = (founder, _time.GetTimestamp());
        return true;
    }
}
