using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>The steps of an <see cref="IPeerProtocol"/> in a <see cref="GracefulStop"/>, in order. Any thread calls them.</summary>
internal interface IProtocolStop
{
    /// <summary>Whether the peer has to stop gracefully even if all its neighbours end with it.</summary>
    bool NeedsGracefulStop => false;

    /// <inheritdoc cref="IStopHost{TWait}.DoProtocolsStillPublish"/>
    bool StillPublishes => false;

    /// <inheritdoc cref="IStopHost{TWait}.StopHandlers"/>
    Task StopHandlersAsync() => Task.CompletedTask;

    /// <summary>Returns the steps in which the protocol sends what it has accepted. Each begins when the one before has ended.</summary>
    IEnumerable<Task> Finish(TimeSpan limit) => [];

    /// <inheritdoc cref="IStopHost{TWait}.AnnounceStop"/>
    Task AnnounceStopAsync() => Task.CompletedTask;

    /// <inheritdoc cref="IStopHost{TWait}.RefuseMessages"/>
    void RefuseMessages()
    {
    }

    /// <summary>Hands the peer the messages whose calls have completed. It precedes every end of the actor, graceful or not.</summary>
    Task SendLastMessagesAsync() => Task.CompletedTask;

    /// <summary>Waits until the protocol has released its files, after the actor has ended.</summary>
    Task ReleaseAsync() => Task.CompletedTask;
}
