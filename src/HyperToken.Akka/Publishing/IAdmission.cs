namespace HyperToken.Publishing;

/// <summary>Lets a call end in its caller's thread, before an actor has seen its message.</summary>
internal interface IAdmission
{
    /// <summary>
    /// Accepts a publication and reports that to its caller, or returns false if it has to wait for the actor. The queue calls this
    /// under its lock, in the order in which the actor gets the publications.
    /// </summary>
    bool TryAdmit(Publication publication);
}
