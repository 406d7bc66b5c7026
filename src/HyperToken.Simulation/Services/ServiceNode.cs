using HyperToken.Overlay;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Simulation.Services;

/// <summary>A node of a <see cref="Service"/>: the address, the file and the application that outlast its restarts, and its faults.</summary>
internal sealed class ServiceNode(Service service, string address, bool isMember, MemoryStore? store)
{
    /// <summary>Akka.Cluster removes a crashed member after about this time.</summary>
    private static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(25);

    private Instant _listedUntil;
    private (Instant Until, int Side) _cut;

    public string Address { get; } = address;

    /// <summary>The name to which its cursors belong.</summary>
    public string Name { get; set; } = isMember ? address : "";

    public bool IsMember { get; } = isMember;

    public MemoryStore? Store => store;

    /// <summary>False for a node of a version without logs.</summary>
    public bool KnowsLog { get; set; } = true;

    /// <summary>If set, the node is hostile: this changes each message of its log before it is sent.</summary>
    public Action<LogMessage>? Lie { get; set; }

    /// <summary>The time that each of its frames takes.</summary>
    public TimeSpan Latency { get; } = TimeSpan.FromMicroseconds(200 + service.Random.Next(10_000));

    /// <summary>How far its calendar is ahead of virtual time. The calendars of two nodes differ by up to an hour.</summary>
    public TimeSpan ClockOffset { get; } = TimeSpan.FromDays(20_000) + TimeSpan.FromSeconds(service.Random.Next(3600));

    /// <summary>Its latest life.</summary>
    public NodeLife Life { get; private set; } = null!;

    public CheckedSubscriber? Subscriber { get; private set; }

    public bool IsRunning => Life is { HasEnded: false };

    /// <summary>Whether the cluster lists it as a member.</summary>
    public bool IsListed => IsMember && service.Now < _listedUntil;

    /// <summary>Frames pass only between nodes on the same side.</summary>
    public int Side => service.Now < _cut.Until ? _cut.Side : 0;

    /// <summary>The end of its latest pause or cut.</summary>
    public Instant TroubledUntil { get; private set; }

    /// <summary>Begins a life with a new key.</summary>
    public void Start()
    {
        (Life, _listedUntil) = (new NodeLife(service, this), Instant.Never);
        service.Lives.Add(Life.Contact.Id, Life);
        Life.Start();
        Subscriber?.Subscribe();
    }

    /// <summary>Subscribes now and in every later life.</summary>
    /// <param name="ago">How far in the past the subscription begins.</param>
    public CheckedSubscriber Subscribe(TimeSpan ago = default)
    {
        Subscriber = new CheckedSubscriber(service, this, ago);
        Subscriber.Subscribe();
        return Subscriber;
    }

    public void Crash() => End(isOrderly: false);

    /// <summary>Ends the subscription in order, and then the life.</summary>
    public void Stop() => Life.Log.Stop(() => End(isOrderly: true));

    public void Pause(TimeSpan length)
    {
        TroubledUntil = Instant.Max(TroubledUntil, service.Now + length);
        Life.Pause(length);
    }

    public void Cut(TimeSpan length, int side = 1) =>
        (_cut, TroubledUntil) = ((service.Now + length, side), Instant.Max(TroubledUntil, service.Now + length));

    public override string ToString() => Address;

    private void End(bool isOrderly)
    {
        if (!IsRunning)
            return;

        Subscriber?.OnLifeEnding(isOrderly);
        _listedUntil = isOrderly ? service.Now : service.Now + DownAfter;
        Life.End(noticedAfter: isOrderly ? Latency : service.LinkTimeout);
    }
}
