using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <summary>Accepts an object of a selective topic in its caller's thread, unless the caller wants to know who gets it.</summary>
internal sealed class RoutedAdmission(TopicsHandle topics) : IAdmission
{
    public bool TryAdmit(Publication publication)
    {
        if (publication is not RoutedPublication { MayEndEarly: true } routed)
            return false;

        routed.Admit(topics);
        return true;
    }
}
