namespace HyperToken.Actors;

/// <summary>The user of a <see cref="ChannelSeat"/>. Only the application answers requests.</summary>
internal enum SeatKind
{
    Application,

    /// <summary>A relay, on behalf of its pages. It counts against the limit of carried channels.</summary>
    Relay,

    /// <summary>An operator's command, such as <c>trace</c>, for as long as it runs. Several may run at once.</summary>
    Operator,
}
