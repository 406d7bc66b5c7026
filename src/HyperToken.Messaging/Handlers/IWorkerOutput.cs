namespace HyperToken.Messaging.Handlers;

/// <summary>Receives the decisions of a <see cref="Worker"/>. Implementations must not call back into the worker.</summary>
internal interface IWorkerOutput
{
    void Settle(Job job, Outcome outcome);

    /// <summary>
    /// Asks the subscriber to cancel an attempt. The call is repeated after each time-out while the attempt keeps running.
    /// </summary>
    void Cancel(Attempt attempt);

    /// <summary>Reports that a hung attempt has lost its slot, so that the subscriber can start another handler.</summary>
    void OnSlotFreed();

    /// <summary>Reports that <see cref="Worker.Capacity"/> has changed.</summary>
    void OnCapacityChanged(int capacity);
}
