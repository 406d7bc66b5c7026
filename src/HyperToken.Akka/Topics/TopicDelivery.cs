namespace HyperToken.Topics;

/// <summary>When a subscriber gets a message.</summary>
public enum TopicDelivery
{
    /// <summary>
    /// In the order in which its publisher published it. If an earlier message is missing, later ones wait for up to 15 seconds.
    /// </summary>
    InOrder = 0,

    /// <summary>As soon as it arrives, perhaps before an earlier one.</summary>
    AtOnce,
}
