using Akka.Remote.Transport;

namespace HyperToken.MultiNode.Specs;

/// <summary>The same as <see cref="MinorityCutOffSpec"/>, but the majority still receives from the minority.</summary>
public sealed class OneWayCutSpec : MinorityCutOffSpec
{
    public OneWayCutSpec() : this(new CutNodes())
    {
    }

    private OneWayCutSpec(CutNodes nodes) : base(nodes, typeof(OneWayCutSpec), ThrottleTransportAdapter.Direction.Send)
    {
    }
}
