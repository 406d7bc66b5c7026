using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Broadcast.Leaves;

/// <summary>
/// The time that a leaf gives its primary to send a message that a standby has announced. Every lost frame costs this time, and every
/// request for a message that is merely late costs a copy. So the wait grows with each request and shrinks with each message that needs
/// none, and settles where about one message in thirty is requested. Messages that take longer than the configured wait extend it.
/// </summary>
internal sealed class PrimaryPatience
{
    private const double GrowthPerRequest = 1.25;
    private const double DecayPerMessage = 1 - (1.0 / 128);

    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(70);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _usual;
    private readonly TimeSpan _floor;
    private readonly AdaptiveTimeout _deliveryTimeout;
    private TimeSpan _shortened;

    public PrimaryPatience(SupernodeSettings settings)
    {
        _usual = settings.AnnouncementWait;
        _shortened = _floor = settings.ConfiguredAnnouncementWait ?? Shortest;
        _deliveryTimeout = new AdaptiveTimeout(_usual, _usual > Longest ? _usual : Longest);
    }

    /// <summary>A little longer than recent deliveries took, and at least the configured wait.</summary>
    public TimeSpan DeliveryTimeout => _deliveryTimeout.Current;

    /// <summary>The time from the first announcement to the first request.</summary>
    public TimeSpan Current => DeliveryTimeout > _usual ? DeliveryTimeout : Durations.Shorter(_shortened, _usual);

    /// <summary>The wait may grow one step beyond its limit, so that it stays there for as many messages as after any request.</summary>
    public void OnRequested() => _shortened = Durations.Shorter(_shortened, _usual) * GrowthPerRequest;

    /// <summary>Long messages are often late, and second copies of them would fill the standby's line just when it is needed.</summary>
    public void OnMessage(int length) =>
        _shortened = length > ExtraCopies.MaxBytes ? _usual : Durations.Longer(_shortened * DecayPerMessage, _floor);

    /// <summary>Records the time from an announcement or a request to its message.</summary>
    public void OnDelivery(TimeSpan took) => _deliveryTimeout.RecordResponse(took);
}
