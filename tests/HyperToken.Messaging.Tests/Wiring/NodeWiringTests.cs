using System.Reflection;
using System.Runtime.CompilerServices;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Tests.Wiring;

public sealed class NodeWiringTests
{
    private static readonly Type[] Signals =
        [.. typeof(NodeSignal).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(NodeSignal)) && !type.IsAbstract)];

    [Fact]
    public void Every_signal_should_have_an_addressee()
    {
        Assert.NotEmpty(Signals);
        Assert.All(Signals, type =>
            Assert.NotEqual(NodePart.None, NodeWiring.AddresseesOf((NodeSignal)RuntimeHelpers.GetUninitializedObject(type))));
    }

    [Fact]
    public void No_signal_should_carry_a_delegate_or_a_task() => Assert.DoesNotContain(
        Signals.SelectMany(type => type.GetProperties(BindingFlags.Instance | BindingFlags.Public)),
        property => property.PropertyType.IsAssignableTo(typeof(Delegate)) || property.PropertyType.Namespace == typeof(Task).Namespace);
}
