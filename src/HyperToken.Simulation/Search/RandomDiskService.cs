using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates a cluster with log files, and takes it through weeks in which disks hang, fill up, lose flushes, and return from the past.
/// These faults come one at a time at first, so that the run can demand more than the guarantees do. At the end they overlap others.
/// </summary>
internal sealed class RandomDiskService
{
    public const string PastStaysPast = "an old or empty file repeats no confirmed message";
    public const string BadDiskCostsOneNode = "a group goes on while one disk hangs";
    public const string ConfirmedMakeSpace = "confirmed messages make room on a full disk";

    private const string Orders = SimulatedService.Topic;
    private const int OrderBytes = 1100, MinNodes = 3, MaxNodes = 5;

    private static readonly TimeSpan TakeOverTime = TimeSpan.FromSeconds(15);

    /// <summary>Long enough for a stop, or for the save of a cursor while one of its keepers is silent.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(8);

    private readonly Dice _dice;
    private readonly RandomFaults _faults;
    private readonly List<MemoryStore> _backups = [];
    private readonly List<SimulatedSubscriber> _workers = [];

    /// <summary>The orders that were billed before the present episode.</summary>
    private HashSet<Publication> _settled = [];

    public RandomDiskService(ulong seed)
    {
        _dice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("disks")));
        var orders = new DurableDeclaration(Orders) { KeepFor = _dice.OneOf<TimeSpan?>(TimeSpan.FromSeconds(1), null, null) };
        Service = new SimulatedService(_dice.Random.NextBits()) { LogSettings = new LogSettings { DurableTopics = [orders] } };
        for (var nodes = _dice.OneOf(3, 3, 4); nodes > 0; nodes--)
            Service.AddNode(isMember: true, hasFile: true);

        _faults = new RandomFaults(Service, _dice, (node, bytes) => node.Process.Application.Publish(bytes));
    }

    public SimulatedService Service { get; }

    private IEnumerable<Publication> Billed => _workers.SelectMany(worker => worker.Confirmed);

    /// <inheritdoc cref="RandomService.Run"/>
    public void Run()
    {
        Service.Nodes.ForEach(Start);
        Service.RunFor(Calm);
        RunEpisode(TakeBackup);
        Action[] episodes = [TakeBackup, LetDaysPass, LetDaysPass, AddOldNode, StartMixture, HangDisk, FillDisks, LoseFlushes];
        for (var count = 3 + _dice.Random.Next(3); count > 0; count--)
            RunEpisode(_dice.OneOf(episodes));

        RunEpisode(_dice.OneOf<Action>(AddOldNode, StartMixture));
        _settled = [];
        for (var faults = _dice.Random.Next(3); faults > 0; faults--)
            HangDuringFault();

        Settling.RunToEnd(Service, _faults, new RandomHandlers(Service, _dice) { AreCalm = true }, () => false);
    }

    public override string ToString() => $"{Service.LogSettings.DurableTopics[0]}; {_faults}";

    private void RunEpisode(Action episode)
    {
        episode();
        Publish(5, Service.Nodes);
        AwaitBilling();
        while (Service.Nodes.Count > MaxNodes || (Service.Nodes.Count > MinNodes && _dice.Chance(30)))
            ScaleAway();

        _settled = [.. Billed];
    }

    /// <summary>The backup may catch orders before they are billed, or afterwards.</summary>
    private void TakeBackup()
    {
        Publish(20, Service.Nodes);
        Service.RunFor(_dice.UpTo(_dice.OneOf(0.2, 5)));
        var node = AnyNode();
        _faults.Record($"a backup of {node}", TimeSpan.Zero);
        _backups.Add(node.Store!.Copy());
    }

    private void ScaleAway()
    {
        var node = AnyNode();
        _faults.Record($"{node} scaled away", Calm);
        node.Stop();
        Service.RunFor(Calm);
        node.Remove();
        _backups.Add(node.Store!);
    }

    /// <summary>Confirmed messages expire after the first jump, and their streams after the second.</summary>
    private void LetDaysPass()
    {
        for (var jumps = _dice.OneOf(1, 2, 2); jumps > 0; jumps--)
        {
            var days = _dice.OneOf(1, 3, 3, 30);
            _faults.Record($"{days} days skipped", Calm);
            Service.SkipTime(TimeSpan.FromDays(days));
            Service.RunFor(Calm);
        }
    }

    private void AddOldNode()
    {
        Start(AddNode(_dice.OneOf([.. _backups]).Copy()));
        Service.RunFor(_dice.UpTo(_dice.OneOf(5, 45)));
    }

    /// <summary>Starts empty, old and current files in any order.</summary>
    private void StartMixture()
    {
        StandStill(TimeSpan.FromHours(_dice.OneOf(1, 100, 720)));
        for (var others = _dice.OneOf(1, 2, 3); others > 0; others--)
            AddNode(_dice.Chance(60) ? _dice.OneOf([.. _backups]).Copy() : new MemoryStore());

        foreach (var node in Service.Nodes)
            Service.After(node.Subscribers is [] ? _dice.UpTo(10) : _dice.UpTo(20), () => Start(node));

        Service.RunFor(TimeSpan.FromSeconds(20) + Calm);
    }

    private void HangDisk()
    {
        var node = Service.Nodes.Find(each => each.Process.Components.Log!.Subscriptions.All.Count > 0 && _dice.Chance(70)) ?? AnyNode();
        var length = TakeOverTime + _dice.UpTo(30);
        Publish(20, Service.Nodes);
        Service.RunFor(_dice.UpTo(0.5));
        _faults.Record($"the disk of {node} hangs", length);
        node.HangDisk(length);
        var orders = Publish(10, Service.Nodes.FindAll(other => other != node));
        Service.RunFor(TakeOverTime);
        if (orders.Except(Billed).FirstOrDefault() is { } waiting)
            Service.RecordViolation(BadDiskCostsOneNode, $"{waiting} waits for {node}");

        Service.RunFor(length - TakeOverTime);
    }

    private void FillDisks()
    {
        const int DiskOrders = 40;
        _faults.Record("all disks full", TimeSpan.Zero);
        Service.Nodes.ForEach(node => node.Store!.DurableCapacity = DiskOrders * OrderBytes);
        for (var sent = 0; sent < DiskOrders; sent += 4)
        {
            var orders = Publish(4, Service.Nodes);
            Service.RunFor(TimeSpan.FromSeconds(2));
            if (Array.Find(orders, order => order.IsRefused) is { } refused)
                Service.RecordViolation(ConfirmedMakeSpace, $"{refused} is refused");
        }

        Service.Nodes.ForEach(node => node.Store!.DurableCapacity = long.MaxValue);
    }

    /// <summary>The power fails, and the disk has only pretended to flush its last commits.</summary>
    private void LoseFlushes()
    {
        var node = AnyNode();
        Publish(10, Service.Nodes);
        Service.RunFor(_dice.UpTo(0.3));
        var flushed = node.Store!.Copy();
        Publish(10, Service.Nodes);
        Service.RunFor(_dice.UpTo(3));
        _faults.Record($"{node} loses flushes", TimeSpan.Zero);
        node.Crash();
        node.ReplaceFile(flushed);
        Start(node);
        Service.RunFor(Calm);
    }

    private void HangDuringFault()
    {
        var node = AnyNode();
        var length = _dice.UpTo(_dice.OneOf(8, 60));
        for (var bursts = 0; bursts < 8; bursts++)
            Service.After(_dice.UpTo(20), () => Publish(4, Service.Nodes));

        Service.After(_dice.UpTo(15), _faults.InjectFault);
        Service.RunFor(_dice.UpTo(5));
        _faults.Record($"the disk of {node} hangs", length);
        node.HangDisk(length);
        Service.RunFor(TimeSpan.FromSeconds(20));
    }

    private void StandStill(TimeSpan length)
    {
        _faults.Record(FormattableString.Invariant($"all stopped for {length.TotalHours} h"), Calm);
        Service.Nodes.ForEach(_dice.Chance(70) ? node => node.Stop() : node => node.Crash());
        Service.RunFor(Calm);
        Service.Nodes.ForEach(node => node.Crash());
        Service.SkipTime(length);
    }

    private ServiceNode AddNode(MemoryStore file)
    {
        var clockOffset = Service.Processes.Values.Max(process => process.Node.ClockOffset);
        var node = Service.AddNode(isMember: true, hasFile: true);
        node.ClockOffset = clockOffset;
        node.ReplaceFile(file);
        _faults.Record($"{node} added with {file.DurableContent().Added.Count} entries", TimeSpan.Zero);
        return node;
    }

    private void Start(ServiceNode node)
    {
        node.Start();
        if (node.Subscribers is [])
            _workers.Add(node.Subscribe(SubscriptionKind.Group, Orders, handler: new SimulatedHandler { React = Bill }));
    }

    private Reaction Bill(Publication order, int attempt)
    {
        if (_settled.Contains(order))
            Service.RecordViolation(PastStaysPast, $"{order} is billed again");

        return new Reaction(AttemptOutcome.Confirms, _dice.UpTo(0.05));
    }

    private Publication[] Publish(int count, List<ServiceNode> publishers)
    {
        var before = Service.History.Messages.Count;
        for (var order = 0; order < count; order++)
            _dice.OneOf([.. publishers]).Process.Application.Publish(OrderBytes);

        return [.. Service.History.Messages.Skip(before).Cast<Publication>()];
    }

    private void AwaitBilling()
    {
        var open = Service.History.Messages.Cast<Publication>().Where(order => order.Failure is null).Except(Billed)
            .Where(order => order.IsAccepted || order.Publisher.EndedAt == Instant.Never);
        for (var seconds = 0; seconds < 120 && open.Any(); seconds++)
            Service.RunFor(TimeSpan.FromSeconds(1));

        Service.RunFor(Calm);
    }

    private ServiceNode AnyNode() => _dice.OneOf([.. Service.Nodes]);
}
