namespace HyperToken.Node.Subscriptions;

/// <summary>The text below the options in the help of <c>subscriptions</c>.</summary>
internal static class SubscriptionsHelp
{
    public const string Text = """
        Verbs:
          list               lists all named subscriptions and groups, including those without a subscriber (default)
          failed NAME        lists a subscription's parked and failing messages
          show NAME ID       shows a failed message, with its cause and content
          retry NAME ID|all  redelivers one message now, or all parked messages
          skip NAME ID|all   permanently drops one message, or all parked messages
          rewind NAME TIME   moves the cursor to TIME: all, an age such as 10m, or a time in UTC such as 2030-01-31T18:00
          delete NAME        deletes the cursor of a subscription that has no subscriber
          purge TOPIC        permanently deletes all messages of a durable topic, for all its subscriptions

        If several subscriptions have the same NAME, add --topic or --node, or give the subscription's key instead.
        An ID can be shortened to its first or last digits.

        If you delete a durable topic's only subscription, the topic keeps the backlog for the next one.

        In a cluster, any node can manage all subscriptions.
        Outside a cluster, a peer can manage its own subscriptions and the groups of its neighbours.

        Exit code:
          0  the command succeeded
          1  the process did not respond, or rejected the command; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken subscriptions
          hypertoken subscriptions failed billing
          hypertoken subscriptions show billing c8b4
          hypertoken subscriptions 127.0.0.1:9101 retry billing all
          hypertoken subscriptions rewind audit 10m --topic orders --node shop-1

        """;
}
