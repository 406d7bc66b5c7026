namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>Counts the junk of each sender, and mutes one that exceeds its allowance for a while.</summary>
/// <param name="allowance">The number of offences in a minute that a sender is forgiven.</param>
/// <param name="muteFor">How long a sender stays muted.</param>
internal sealed class MuteList<TSender>(int allowance, TimeSpan muteFor)
    where TSender : notnull
{
    /// <summary>Half of the number of remembered senders. When the newer half is full, the older one is dropped.</summary>
    private const int HalfCapacity = 4096;

    private Dictionary<TSender, Offences> _recent = [];
    private Dictionary<TSender, Offences> _earlier = [];

    public bool IsMuted(TSender sender, Instant now) => _recent.Count > 0 && now < Find(sender)?.MutedUntil;

    /// <summary>Counts a sender's offences, and returns whether that has muted it.</summary>
    public bool Count(TSender sender, int count, Instant now)
    {
        var offences = Find(sender) ?? new Offences(new TokenBucket(allowance, TimeSpan.FromMinutes(1) / allowance));
        if (_recent.Count >= HalfCapacity)
        {
            _earlier = _recent;
            _recent = [];
        }

        _recent[sender] = offences;
        if (now < offences.MutedUntil || offences.TryForgive(count, now))
            return false;

        offences.MutedUntil = now + muteFor;
        return true;
    }

    private Offences? Find(TSender sender) => _recent.GetValueOrDefault(sender) ?? _earlier.GetValueOrDefault(sender);

    private sealed class Offences(TokenBucket allowance)
    {
        private TokenBucket _allowance = allowance;

        public Instant MutedUntil { get; set; }

        public bool TryForgive(int count, Instant now)
        {
            var forgiven = 0;
            while (forgiven < count && _allowance.TryTake(now))
                forgiven++;

            return forgiven == count;
        }
    }
}
