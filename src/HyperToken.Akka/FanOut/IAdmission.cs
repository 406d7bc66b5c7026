namespace HyperToken.FanOut;

/// <summary>Lets a publish call complete on the caller's thread, before an actor has seen the message.</summary>
internal interface IAdmission
{
    /// <summary>
    /// Accepts a publication and reports that to its caller, or returns false if it has to wait for the actor. The queue calls this
    /// under its lock, in the order in which the actor gets the publications.
    /// </summary>
    bool TryAdmit(Publication publication);
}
