namespace HyperToken.Messaging.Hosting;

/// <summary>
/// Runs calls to one part of a node on that part's thread, in the order in which they were posted. The parts share no state, so a call
/// may capture only values that its sender does not change afterwards.
/// </summary>
internal interface IMailbox<out TPart>
{
    /// <summary>Queues calls that run together, without a turn of the part between them. Any thread may call it.</summary>
    void Post(params IReadOnlyList<Action<TPart>> calls);
}
