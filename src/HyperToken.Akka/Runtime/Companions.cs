using System.Collections.Immutable;

namespace HyperToken.Runtime;

/// <summary>
/// The parts that an application has started around a peer, such as its relay. They come and go while the peer runs, so others find them
/// here by their role. Thread-safe.
/// </summary>
internal sealed class Companions
{
    private ImmutableList<object> _all = [];

    public void Add(object companion) => ImmutableInterlocked.Update(ref _all, all => all.Add(companion));

    public void Remove(object companion) => ImmutableInterlocked.Update(ref _all, all => all.Remove(companion));

    public IEnumerable<TRole> All<TRole>() => Volatile.Read(ref _all).OfType<TRole>();

    /// <summary>Returns the latest companion with a role, or null.</summary>
    public TRole? Find<TRole>()
        where TRole : class => All<TRole>().LastOrDefault();
}

/// <summary>Serves clients through the peer.</summary>
internal interface IRelayCompanion
{
    int Clients { get; }
}

/// <summary>Knows bootstrap peers outside the peer's cluster.</summary>
internal interface IBootstrapCompanion
{
    /// <summary>Dials them without waiting for their back-off.</summary>
    Task DialNowAsync();
}

/// <summary>Answers the operators who watch the network.</summary>
internal interface IStatusCompanion
{
    /// <summary>Tells them that the peer stops on purpose. Otherwise only its neighbours would know.</summary>
    Task SayGoodbyeAsync();
}
