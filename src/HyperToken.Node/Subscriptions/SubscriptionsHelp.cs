namespace HyperToken.Node.Subscriptions;

/// <summary>The text below the options in the help of <c>subscriptions</c>.</summary>
internal static class SubscriptionsHelp
{
    public const string Text = """
        Verbs:
          list               all named subscriptions and groups, also those without a subscriber; the default
          failed NAME        its parked and failing messages
          show NAME ID       one of them, with its cause and its content
          retry NAME ID|all  delivers one again now, or all parked ones
          skip NAME ID|all   drops one for good, or all parked ones
          rewind NAME TIME   goes on from TIME: all, an age such as 10m, or a time in UTC such as 2030-01-31T18:00
          delete NAME        forgets one that has no subscriber, with its backlog and its parked messages

        If several have the same NAME, add --topic or --node, or type the key instead.
        The first or the last digits of an ID are enough.

        Any node of a cluster reaches all. Outside a cluster, a peer reaches its own subscriptions and the groups of its neighbours.

        Exit code:
          0  it was done
          1  the process did not answer, or has refused; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken subscriptions
          hypertoken subscriptions failed billing
          hypertoken subscriptions show billing c8b4
          hypertoken subscriptions 127.0.0.1:9101 retry billing all
          hypertoken subscriptions rewind audit 10m --topic orders --node shop-1

        """;
}
