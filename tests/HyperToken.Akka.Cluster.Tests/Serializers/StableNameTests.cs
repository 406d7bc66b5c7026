using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Serialization;
using HyperToken.Serialization;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>These tests emit their types, because a wrong name in this assembly would show in the logs of other tests.</summary>
public sealed class StableNameTests
{
    private static readonly ConstructorInfo Attribute = typeof(StableNameAttribute).GetConstructors()[0];

    private readonly ModuleBuilder _module =
        AssemblyBuilder.DefineDynamicAssembly(new AssemblyName("Emitted"), AssemblyBuilderAccess.Run).DefineDynamicModule("Emitted");

    [Fact]
    public void A_name_that_two_types_claim_should_fail_and_leave_the_others_working()
    {
        var names = new StableNames([Define("A", "Order, Shop"), Define("B", "Order, Shop"), Define("C", "Refund, Shop")]);

        Assert.StartsWith("The types 'A, Emitted' and 'B, Emitted' both claim the name 'Order, Shop'.", names.Problem);
        Assert.Equal(names.Problem, Assert.Throws<SerializationException>(() => names.ToStableName("A, Emitted")).Message);
        Assert.Equal(names.Problem, Assert.Throws<SerializationException>(() => names.ToClrName("Order[], Shop")).Message);
        Assert.Equal("C, Emitted", names.ToClrName("Refund, Shop"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Shop.Order")]
    [InlineData("Shop.Order[], Shop")]
    public void A_malformed_name_should_be_refused(string name)
    {
        var names = new StableNames([Define("A", name)]);
        Assert.Contains("must have the form", Assert.Throws<SerializationException>(() => names.ToStableName("A, Emitted")).Message);
    }

    [Fact]
    public void An_assembly_that_is_not_loaded_and_has_its_own_copy_of_the_attribute_should_be_found()
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName("Contracts"), typeof(object).Assembly);
        var module = assembly.DefineDynamicModule("Contracts");
        var copy = module.DefineType("HyperToken.StableNameAttribute", TypeAttributes.NotPublic, typeof(Attribute));
        var constructor = copy.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, [typeof(string)]);
        constructor.GetILGenerator().Emit(OpCodes.Ret);
        copy.CreateType();
        var type = module.DefineType("Contracts.Voucher");
        type.SetCustomAttribute(constructor, [1, 0, 12, .. "Coupon, Till"u8, 0, 0]);
        type.CreateType();

        // A loaded file cannot be deleted on Windows, so it stays with the build's output.
        var file = Path.Combine(AppContext.BaseDirectory, "Contracts.emitted");
        assembly.Save(file);
        Assert.Equal("Coupon, Till", StableNameSearch.Names.ToClrName("Coupon, Till"));

        var noAssembly = Path.Combine(AppContext.BaseDirectory, "PublicApi.HyperToken.Akka.Cluster.txt");
        StableNameSearch.LoadAssembliesWithAttribute([$"{file}.missing", noAssembly, file]);
        Assert.Equal("Contracts.Voucher, Contracts", StableNameSearch.Names.ToClrName("Coupon, Till"));
    }

    private Type Define(string name, string stableName)
    {
        var type = _module.DefineType(name);
        type.SetCustomAttribute(new CustomAttributeBuilder(Attribute, [stableName]));
        return type.CreateType();
    }
}
