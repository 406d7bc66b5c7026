namespace HyperToken.Overlay.Handshake;

/// <summary>
/// Exponential back-off for dialling. An unreachable address is not dialled for one second. The delay doubles with each further failure, up
/// to a limit. Jitter of 25 % keeps peers from retrying at the same moment. A successful dial resets the delay.
/// </summary>
internal sealed class DialBackoff
{
    /// <summary>The wait after the first failure.</summary>
    public static readonly TimeSpan First = TimeSpan.FromSeconds(1);

    /// <summary>The default maximum delay, before jitter.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, (int Failures, Instant Until)> _addresses = [];
    private readonly int _capacity;
    private readonly RandomSource _random;

    /// <param name="capacity">
    /// The number of addresses to remember, at least 1. Beyond it, the address that may be dialled soonest is evicted.
    /// </param>
    /// <param name="random">The source of randomness.</param>
    public DialBackoff(int capacity, RandomSource random)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        ArgumentNullException.ThrowIfNull(random);
        _capacity = capacity;
        _random = random;
    }

    /// <summary>The maximum delay, before jitter.</summary>
    public TimeSpan Limit { get; init; } = Longest;

    /// <summary>The number of addresses whose last dial failed.</summary>
    public int Count => _addresses.Count;

    /// <summary>Whether an address may be dialled now.</summary>
    public bool MayDial(string address, Instant now) => !_addresses.TryGetValue(address, out var known) || known.Until <= now;

    /// <summary>Records that an address could not be reached.</summary>
    /// <returns>The time from which it may be dialled again.</returns>
    public Instant Failed(string address, Instant now)
    {
        var failures = _addresses.TryGetValue(address, out var known) ? known.Failures : 0;
        if (failures == 0 && _addresses.Count >= _capacity)
            _addresses.Remove(_addresses.MinBy(static entry => entry.Value.Until.Micros).Key);

        var wait = Math.Min(Limit.Ticks, First.Ticks << Math.Min(failures, 30));
        var until = now + TimeSpan.FromTicks((wait * 3 / 4) + (wait / 2 * _random.Next(1_000) / 1_000));
        _addresses[address] = (failures + 1, until);
        return until;
    }

    /// <summary>Records that an address was reached, and forgets its failures.</summary>
    public void Succeeded(string address) => _addresses.Remove(address);
}
