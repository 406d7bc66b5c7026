namespace HyperToken.Messaging.Topics;

/// <summary>The topics that the application has published to since the last <see cref="TakeAll"/>. The host collects them.</summary>
internal interface IPublishedTopics
{
    /// <summary>A further topic gets its chance after the next <see cref="TakeAll"/>.</summary>
    const int MaxTopics = 256;

    bool IsEmpty { get; }

    IEnumerable<string> Names { get; }

    string[] TakeAll();
}
