namespace HyperToken.Node.Inspect;

/// <summary>The help text of <c>inspect</c> that follows its options.</summary>
internal static class InspectHelp
{
    public const string Text = """
        Queries:
          peer       who the peer is: id, address, strategy, role, region, and its estimate of the network's size
          table      its routing table: contacts, their failures in a row, when each was last seen, and the round trip
          links      its open links: their encryption, frames and bytes in and out, what is queued, what was dropped
          roles      its role and score; the supernodes of a leaf, the leaves of a supernode
          stats      all counters of the peer, and memory and garbage collection of the process
          log        how far each named subscription is behind, its failed messages, and the state of the log file
          topics     the subscribers on all nodes; add a topic to see only its subscribers
          bans       the peers that it has banned, and for how much longer
          claims     how full its store of claims is; 'hypertoken claims' shows it as text
          channels   the channels that it has joined, and how many it carries for leaves or is a keeper of
          network    all peers of the network; 'hypertoken status' shows it as a table
          trace      the way of one broadcast; 'hypertoken trace' shows it as a tree
          cluster    the members of its Akka cluster: status, roles, the leader, who is unreachable, and who has a peer
          relay      clients, other relays, and counters of messages and connections; only a relay answers it
          lookup ID  searches the network for the peer with this id of 64 hexadecimal digits
          'hypertoken inspect URL' lists what a process answers.
          A process started by 'hypertoken up' also takes a peer's number or the beginning of its id, as in 'table 7'.

        Exit code:
          0  the process answered
          1  it did not; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          Start a network, then look into it from another terminal:
            hypertoken up --admin 127.0.0.1:9100
            hypertoken inspect 127.0.0.1:9100
            hypertoken inspect 127.0.0.1:9100 peer
            hypertoken inspect 127.0.0.1:9100 links --watch 2
            hypertoken inspect 127.0.0.1:9100 stats --json
          The cluster of a process that was started with --cluster and --admin 127.0.0.1:9100:
            hypertoken inspect cluster
          A process that requires a token:
            HYPERTOKEN_ADMIN_TOKEN=$(cat token) hypertoken inspect https://peer.example:9100 table

        """;
}
