namespace HyperToken;

/// <summary>Handles the messages of a topic. Dependency injection creates one for each message, in a scope of its own.</summary>
/// <typeparam name="T">The type of the objects.</typeparam>
public interface ITopicHandler<T>
{
    /// <summary>
    /// Handles a message. Returning confirms it, unless it was retried or parked. After an exception the message is redelivered.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the attempt times out, or when another subscriber may get the message. To give up, throw: returning still confirms.
    /// </param>
    Task HandleAsync(Confirmable<T> message, CancellationToken cancellationToken);
}
