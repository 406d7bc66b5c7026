using System.Globalization;
using System.Text.Json;
using HyperToken.Inspection;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.Node.Reporting;
using HyperToken.Operations;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Status;

/// <summary>Shows a network, or the clients of a relay, as text.</summary>
internal static class StatusText
{
    private const int MaxTopics = 20, MaxNames = 10;
    private static readonly string[] TopicColumns = ["topic", "on", "subscribers"];
    private static readonly string[] Columns =
    [
        "name", "role", "version", "up", "answer", "clients", "links", "sent", "delivered", "copies", "repaired", "dropped", "memory",
        "encryption",
    ];
    private static readonly string[] ProcessColumns = ["name", "role", "version", "up", "memory", "encryption"];

    private static readonly string[] TrafficColumns =
        ["name", "answered in", "hops", "clients", "links", "sent", "delivered", "copies", "repaired", "dropped"];

    private static readonly string[] ClientColumns =
        ["client", "from", "since", "sends/s", "has sent", "gets/s", "has got", "waiting", "dropped", "room"];

    private static readonly string[] RoomColumns = ["room", "members", "here", "state", "kept for"];
    private static readonly string[] UnattendedColumns = ["unattended", "topic", "behind", "delay", "failing", "parked"];
    private static readonly string[] ValidatorColumns = ["validator at", "rejected", "muted", "undecided"];
    private static readonly string[] ChannelColumns = ["channels at", "joined", "carried", "kept", "memory"];
    private static readonly string[] BanColumns = ["banned", "name", "by", "time left"];

    private static readonly string[] DurableColumns =
        ["durable topic", "state", "replicas", "size", "of", "unconfirmed", "oldest", "missing copies"];

    private static readonly string[] SubscriptionColumns =
        ["subscription", "topic", "on", "state", "behind", "delay", "unconfirmed", "gaps", "failing", "parked"];

    /// <summary>Returns the lines that scripts read, with one row for each process.</summary>
    /// <param name="answer">A <see cref="NetworkView"/>, perhaps of another version.</param>
    public static IEnumerable<string> Of(JsonElement answer) => Of(Read(answer), "in one piece", [Columns]);

    /// <summary>Returns the lines for a terminal, where one row with all columns would wrap.</summary>
    public static IEnumerable<string> ForTerminal(JsonElement answer)
    {
        var network = Read(answer);
        network = network with { Nodes = [.. network.Nodes.Select(WithoutHousekeeping)] };
        return Of(network, "all connected", [ProcessColumns, TrafficColumns]);
    }

    private static NetworkView Read(JsonElement answer) => answer.Deserialize<NetworkView>(JsonSerializerOptions.Web)!;

    /// <summary>Requests for the status are broadcasts too, and must not make an idle peer look busy.</summary>
    private static NodeView WithoutHousekeeping(NodeView node)
    {
        var delivered = Math.Max(0, node.Delivered - node.Housekeeping);
        var copiesPerDelivery = (double)node.Payloads / Math.Max(1, node.Delivered);
        return node with { Delivered = delivered, Payloads = (long)Math.Round(copiesPerDelivery * delivered) };
    }

    private static IEnumerable<string> Of(NetworkView network, string ifWhole, string[][] nodeTables)
    {
        yield return Summary(network, ifWhole);
        if (network.Region is { } region)
            yield return Printable.Of($"{network.Nodes[0].Name} is in region {region}");

        var nodes = nodeTables.SelectMany(columns => Nodes(network.Nodes, columns).Prepend(""));
        var durable = network.DurableTopics ?? [];
        foreach (var line in nodes.Concat(Topics(network.Nodes))
            .Concat(durable.Count == 0 ? [] : ["", .. Table([DurableColumns, .. durable.Select(Row)], textColumns: 3)])
            .Concat(Subscriptions(network.Nodes))
            .Concat(SubscriptionsWithoutSubscriber(network.Nodes))
            .Concat(Channels(network.Nodes))
            .Concat(Validators(network.Nodes))
            .Concat(Bans(network.Nodes)))
            yield return line;

        string[] notes =
        [
            .. Secrets(network),
            .. Absent(network),
            .. durable.SelectMany(topic => topic.Notes(), (topic, note) => $"durable topic {topic.Topic}: {note}"),
            .. WithoutSubscriber(network.WithoutSubscriber),
            .. network.Nodes.SelectMany(node => node.Troubles, (node, trouble) => $"trouble at {node.Name}: {trouble}"),
            .. network.Nodes.SelectMany(node => node.Advice, (node, advice) => (node.Name, Advice: advice))
                .GroupBy(each => each.Advice, each => each.Name, (advice, names) => $"advice for {ListOf([.. names])}: {advice}"),
            .. network.Stop?.Notes.Append(network.Stop.Summary) ?? [],
        ];
        if (notes.Length > 0)
            yield return "";
        foreach (var note in notes)
            yield return Printable.Of(note);
    }

    /// <param name="answer">A <see cref="ClientsView"/>.</param>
    public static IEnumerable<string> OfClients(JsonElement answer)
    {
        var view = answer.Deserialize<ClientsView>(JsonSerializerOptions.Web)!;
        var (count, clients) = view;
        var summary = NumberFormatter.Count(count, "client")
            + (count > clients.Count ? $", of which these {clients.Count} are the busiest" : count > 1 ? ", the busiest first" : "");
        IEnumerable<string> table = count == 0 ? [] : ["", .. Table([ClientColumns, .. clients.Select(Row)], textColumns: 2)];
        return [summary, .. table, .. Rooms(view)];
    }

    private static IEnumerable<string> Rooms(ClientsView view)
    {
        var rooms = NumberFormatter.Count(view.RoomCount, "room");
        var largest = view.RoomCount > view.Rooms.Count ? $", of which these {view.Rooms.Count} are the largest" : "";
        var summary = view.IsRoomCountPartial
            ? $"at least {rooms}{largest}; relays that have not answered may have more"
            : $"{rooms} at all relays{largest}";
        if (view.RoomCount == 0)
            return view.IsRoomCountPartial ? ["", summary] : [];

        return ["", summary, "", .. Table([RoomColumns, .. view.Rooms.Select(Row)], textColumns: 1)];
    }

    private static IEnumerable<string> Absent(NetworkView network)
    {
        foreach (var left in network.Left)
            yield return $"left: {left.Name} ({left.Id[..8]}) shut down gracefully "
                + $"{FormatDuration(TimeSpan.FromSeconds(left.Seconds))} ago";
        foreach (var missing in network.Missing)
            yield return $"missing: {missing.Name} ({missing.Id[..8]}) answered "
                + $"{FormatDuration(TimeSpan.FromSeconds(missing.Seconds))} ago, and "
                + $"does not now";
        if (network.Missing.Count > 0)
            yield return "Restart what has crashed. If the missing still run, the network is partitioned: "
                + "restore the connection to them, and they rejoin by themselves.";
    }

    private static IEnumerable<string> WithoutSubscriber(IReadOnlyList<TopicWithoutSubscriber> topics)
    {
        foreach (var topic in topics.Take(MaxNames))
        {
            var verdict = topic.IsCertain ? "no subscriber" : "perhaps no subscriber";
            var doubt = topic.IsCertain ? "" : ", and not all subscribers are known";
            var hint = topic.Similar is { } similar ? $". Did you mean '{similar}'?" : "";
            yield return $"{verdict}: '{topic.Topic}' is published to by {ListOf([.. topic.Publishers])}{doubt}{hint}";
        }

        if (topics.Count > MaxNames)
            yield return "There are more such topics: 'hypertoken status --json' lists them";
    }

    /// <summary>
    /// Lists which nodes have which network secrets, by fingerprint, while the secrets differ or are being rotated.
    /// </summary>
    private static IEnumerable<string> Secrets(NetworkView network)
    {
        var nodes = network.Nodes;
        var all = network.IsWhole && nodes.Count >= network.Peers ? "all" : $"the {nodes.Count} that have answered, but not all have";
        var groups = nodes.Where(node => node.Secrets.Count > 0).ToLookup(node => string.Join(", ", node.Secrets), node => node.Name);
        return groups.Count < 2 && nodes.All(node => node.Secrets.Count < 2)
            ? []
            : groups.Select(names => $"secrets {names.Key}: " + (names.Count() == nodes.Count ? all : ListOf([.. names])));
    }

    private static string ListOf(string[] names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Length > MaxNames ? $" and {names.Length - MaxNames} more" : "");

    /// <param name="rows">The names of the columns, and the rows.</param>
    /// <param name="textColumns">The number of leading columns that are left-aligned. The others are right-aligned.</param>
    private static IEnumerable<string> Table(string[][] rows, int textColumns)
    {
        int[] widths = [.. rows[0].Select((_, column) => rows.Max(row => row[column].Length))];
        return rows.Select(row =>
            string.Join("  ", row.Select((cell, column) =>
                column < textColumns ? cell.PadRight(widths[column]) : cell.PadLeft(widths[column]))).TrimEnd());
    }

    private static IEnumerable<string> Topics(IReadOnlyList<NodeView> nodes)
    {
        var topics = nodes.SelectMany(node => node.Topics, (node, topic) => (Name: topic.Key, Node: node.Name, Count: (long)topic.Value))
            .GroupBy(
                each => each.Name,
                (name, all) => (Name: name, Nodes: all.Select(each => each.Node).ToArray(), Count: all.Sum(each => each.Count)))
            .OrderByDescending(topic => topic.Count).ThenBy(topic => topic.Name, StringComparer.Ordinal)
            .ToArray();
        var rows = topics.Take(MaxTopics).Select(topic => (string[])
            [
                Printable.Of(topic.Name),
                topic.Nodes.Length > 2 ? Text($"{topic.Nodes.Length} nodes") : Printable.Of(string.Join(", ", topic.Nodes)),
                Text($"{topic.Count}"),
            ]);
        string[] omission = topics.Length > MaxTopics || nodes.Any(node => node.TopicCount > node.Topics.Count)
            ? ["There are more: 'hypertoken inspect topics' shows all"]
            : [];
        return topics.Length == 0 ? [] : ["", .. Table([TopicColumns, .. rows], textColumns: 2), .. omission];
    }

    private static IEnumerable<string> Subscriptions(IReadOnlyList<NodeView> nodes)
    {
        var rows = nodes.SelectMany(node => node.Subscriptions, (node, subscription) => (Node: node, Subscription: subscription))
            .OrderByDescending(each => each.Subscription.DelayMs)
            .Select(each => Row(each.Subscription, each.Node))
            .ToArray();
        var omissions = nodes.Where(node => node.SubscriptionCount > node.Subscriptions.Count).Select(node =>
            $"{Printable.Of(node.Name)} has {node.SubscriptionCount - node.Subscriptions.Count} more: " +
            "'hypertoken inspect log' there shows all");
        var cursorWarnings = nodes.SelectMany(node => node.Subscriptions.Where(each => each.MayHaveLostCursor), (node, subscription) =>
            $"{Printable.Of(subscription.Name)} on {Printable.Of(node.Name)} began without an earlier cursor, as is normal at a " +
            "first start. If it had run before then, it may have missed messages. Later restarts do not clear this note");
        var failures = nodes.SelectMany(node => node.Subscriptions.Where(each => each.OldestFailed is not null), (node, each) =>
            Printable.Of($"oldest failed message of {each.Name} on {node.Name}: {each.OldestFailed}, " +
                $"{NumberFormatter.Count(each.Attempts ?? 0, "attempt")}: {each.Cause ?? "the cause needs the admin token"}"));
        return rows.Length == 0
            ? []
            : ["", .. Table([SubscriptionColumns, .. rows], textColumns: 4), .. failures, .. cursorWarnings, .. omissions];
    }

    private static IEnumerable<string> SubscriptionsWithoutSubscriber(IReadOnlyList<NodeView> nodes)
    {
        string[][] rows = [.. nodes.SelectMany(node => node.Unattended).OrderByDescending(each => each.DelayMs).Select(Row)];
        string[] omission = nodes.Any(node => node.UnattendedCount > node.Unattended.Count)
            ? ["There are more: 'hypertoken subscriptions' shows all"]
            : [];
        return rows.Length == 0 ? [] : ["", .. Table([UnattendedColumns, .. rows], textColumns: 2), .. omission];
    }

    private static IEnumerable<string> Channels(IReadOnlyList<NodeView> nodes)
    {
        string[][] rows = [.. nodes.Where(node => node.Channels is not null).Select(node => Row(node.Channels!, node))];
        return rows.Length == 0 ? [] : ["", .. Table([ChannelColumns, .. rows], textColumns: 1)];
    }

    private static IEnumerable<string> Validators(IReadOnlyList<NodeView> nodes)
    {
        string[][] rows = [.. nodes.Where(node => node.Validator is not null).Select(node => Row(node.Validator!, node))];
        return rows.Length == 0 ? [] : ["", .. Table([ValidatorColumns, .. rows], textColumns: 1)];
    }

    private static IEnumerable<string> Bans(IReadOnlyList<NodeView> nodes)
    {
        var names = nodes.ToLookup(node => node.Id, node => node.Name);
        string[][] rows = [.. nodes.SelectMany(node => node.Bans, (node, ban) => Row(ban, names[ban.Peer].FirstOrDefault(), node))];
        var omissions = nodes.Where(node => node.BanCount > node.Bans.Count).Select(node =>
            $"{Printable.Of(node.Name)} has {node.BanCount - node.Bans.Count} more: 'hypertoken inspect bans' there shows all");
        return rows.Length == 0 ? [] : ["", .. Table([BanColumns, .. rows], textColumns: 3), .. omissions];
    }

    private static string Summary(NetworkView network, string ifWhole)
    {
        var count = Math.Max(network.Peers, network.Nodes.Count);
        var peers = NumberFormatter.Count((int)Math.Min(count, int.MaxValue), "peer");
        if (network.WhyAlone is { } why)
            return $"{peers}, alone. {Printable.Of(why)}";

        var silent = count - network.Nodes.Count;
        var silence = silent > 0 && !network.IsSample ? $"; {silent} did not answer" : "";
        var state = network switch
        {
            { IsSample: true } => $", of which {network.Nodes.Count} were asked and have answered",
            { IsWhole: true } => $", {ifWhole}",
            { Missing.Count: > 0 } => $", {network.Missing.Count} missing",
            _ => "",
        };
        return network.IsCounted ? $"{peers}{state}{silence}" : $"at least {peers}{state}{silence}; the count did not finish";
    }

    private static IEnumerable<string> Nodes(IReadOnlyList<NodeView> nodes, string[] columns) => Table(
        [columns, .. nodes.Select(node => Array.ConvertAll(columns, column => Cell(node, column)))],
        textColumns: columns.Count(column => column is "name" or "role" or "version"));

    private static string Cell(NodeView node, string column) => column switch
    {
        "name" => Printable.Of(node.Name),
        "role" => Printable.Of(node.IsRelay ? $"{node.Role}, relay" : node.Role),
        "version" => Printable.Of(node.Version),
        "up" => FormatDuration(TimeSpan.FromMilliseconds(node.UptimeMs)),
        // The node that the command asked directly is zero hops away.
        "answer" => node.Hops == 0 ? "asked" : Text($"{node.AnswerMs:0} ms, {node.Hops}"),
        "answered in" => node.Hops == 0 ? NumberFormatter.Placeholder : Text($"{node.AnswerMs:0} ms"),
        "hops" => Text($"{node.Hops}"),
        "clients" => node.IsRelay ? Text($"{node.Clients}") : NumberFormatter.Placeholder,
        "links" => Text($"{node.Links}"),
        "sent" => NumberFormatter.Bytes(node.BytesOut),
        "delivered" => Text($"{node.Delivered}"),
        "copies" => node.Delivered == 0 ? NumberFormatter.Placeholder : Text($"{(double)node.Payloads / node.Delivered:0.00}"),
        "repaired" => Text($"{node.Repaired}"),
        "dropped" => Text($"{node.Dropped}"),
        "memory" => Text($"{node.MemoryMiB} MiB"),
        "encryption" => Printable.Of(Encryption(node)),
        _ => throw new ArgumentOutOfRangeException(nameof(column), column, "There is no such column."),
    };

    private static string[] Row(DurableTopicView topic) =>
    [
        Printable.Of(topic.Topic),
        Printable.Of(topic.State),
        // By default, a node's name is its cluster address. The table of nodes shows those without their scheme too.
        topic.Replicas.Count > 0 ? Printable.Of(string.Join(", ", topic.Replicas.Select(name => name.Split("://")[^1])))
            : NumberFormatter.Placeholder,
        topic.Bytes is { } bytes ? NumberFormatter.Bytes(bytes) : NumberFormatter.Placeholder,
        topic.KeepBytes is { } budget ? NumberFormatter.Bytes(budget) : NumberFormatter.Placeholder,
        topic.Unconfirmed is { } count ? Text($"{count}") : NumberFormatter.Placeholder,
        topic.Unconfirmed > 0 ? FormatDuration(TimeSpan.FromMilliseconds(topic.OldestUnconfirmedMs ?? 0)) : NumberFormatter.Placeholder,
        topic.MissingCopies is { } missing ? Text($"{missing}") : NumberFormatter.Placeholder,
    ];

    private static string[] Row(ClientView client) =>
    [
        Printable.Of(client.Id),
        Printable.Of(client.Address),
        FormatDuration(TimeSpan.FromMilliseconds(client.ConnectedMs)),
        // The view counts from the relay's side, so what it has received goes under "sends/s" and "has sent".
        Text($"{client.ReceivedPerSecond:0.0}"),
        NumberFormatter.Bytes(client.ReceivedBytes),
        Text($"{client.SentPerSecond:0.0}"),
        NumberFormatter.Bytes(client.SentBytes),
        NumberFormatter.Bytes(client.WaitingBytes),
        Text($"{client.Dropped}"),
        Printable.Of(client.Room ?? NumberFormatter.Placeholder),
    ];

    private static string[] Row(AdminRoomView room) =>
    [
        Printable.Of(room.Code),
        Text($"{room.Members}"),
        Text($"{room.Here}"),
        NumberFormatter.Bytes(room.StateCharacters),
        room.KeepStateMs > 0 ? FormatDuration(TimeSpan.FromMilliseconds(room.KeepStateMs)) : NumberFormatter.Placeholder,
    ];

    private static string Encryption(NodeView node) => node.Encryption.Count switch
    {
        0 => NumberFormatter.Placeholder,
        1 => node.Encryption.Keys.Single(),
        _ => string.Join(", ", node.Encryption.OrderByDescending(kind => kind.Value).Select(kind => Text($"{kind.Value} {kind.Key}"))),
    };

    private static string[] Row(SubscriptionView subscription, NodeView node) =>
    [
        Printable.Of(subscription.Name),
        Printable.Of(subscription.Topic ?? NumberFormatter.Placeholder),
        Printable.Of(node.Name),
        subscription switch
        {
            { State: "running", IsStalled: true } => "stalled",
            { State: "running", IsStuck: true } => "stuck",
            _ => Printable.Of(subscription.State),
        },
        Text($"{subscription.Behind}"),
        FormatDuration(TimeSpan.FromMilliseconds(subscription.DelayMs)),
        Text($"{subscription.Unconfirmed}"),
        Text($"{subscription.Gaps}"),
        Text($"{subscription.Failing}"),
        Text($"{subscription.Parked}"),
    ];

    private static string[] Row(UnattendedView subscription) =>
    [
        Printable.Of(subscription.Name),
        Printable.Of(subscription.Topic ?? NumberFormatter.Placeholder),
        Text($"{subscription.Behind}"),
        FormatDuration(TimeSpan.FromMilliseconds(subscription.DelayMs)),
        Text($"{subscription.Failing}"),
        Text($"{subscription.Parked}"),
    ];

    private static string[] Row(ChannelCounts counts, NodeView node) =>
    [
        Printable.Of(node.Name), Text($"{counts.Joined}"), Text($"{counts.Carried}"), Text($"{counts.Kept}"),
        NumberFormatter.Bytes(counts.Bytes),
    ];

    private static string[] Row(ValidatorCounts counts, NodeView node) =>
        [Printable.Of(node.Name), Text($"{counts.Rejected}"), Text($"{counts.Muted}"), Text($"{counts.Undecided}")];

    /// <param name="ban">The ban.</param>
    /// <param name="bannedName">The name of the banned peer's process, or null if it has not answered.</param>
    /// <param name="node">The peer that has the ban.</param>
    private static string[] Row(BanView ban, string? bannedName, NodeView node) =>
    [
        Printable.Of(ban.Peer[..8]),
        Printable.Of(bannedName ?? NumberFormatter.Placeholder),
        Printable.Of(node.Name),
        FormatDuration(TimeSpan.FromSeconds(ban.SecondsLeft)),
    ];

    private static string FormatDuration(TimeSpan span) => span switch
    {
        { TotalMinutes: < 1 } => Text($"{span.TotalSeconds:0} s"),
        { TotalHours: < 1 } => Text($"{span.TotalMinutes:0} min"),
        { TotalDays: < 2 } => Text($"{span.TotalHours:0} h"),
        _ => Text($"{span.TotalDays:0} days"),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
