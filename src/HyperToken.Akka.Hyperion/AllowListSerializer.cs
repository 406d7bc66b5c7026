using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Hyperion;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>
/// Adapts Hyperion as an Akka.NET serializer. It does not derive from Akka.NET's <c>HyperionSerializer</c>, which accepts no custom
/// factories. A separate identifier lets both serializers run side by side.
/// </summary>
internal sealed class AllowListSerializer : Akka.Serialization.Serializer
{
    private readonly Serializer _hyperion;

    public AllowListSerializer(ExtendedActorSystem system)
        : base(system)
    {
        var allowed = new AllowList(HyperionSettings.Read(system.Settings.Config).Types);
        var names = new StableNames(allowed.Types);
        if (names.Problem is { } problem)
            throw new ConfigurationException(problem);

        // References are not preserved, because one could point into a field that the reader's class lacks.
        _hyperion = new Serializer(SerializerOptions.Default
            .WithPreserveObjectReferences(false)
            .WithTypeFilter(allowed)
            .WithPackageNameOverrides([name => StableNameWriter.ClrNameOf(name, names)])
            .WithSerializerFactory([new WriterFactory(allowed, names, system), new ReaderFactory(system)]));
    }

    public override int Identifier => 7413;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj)
    {
        using var stream = new MessageStream(_hyperion);
        try
        {
            stream.WriteValue(obj);
            return stream.ToArray();
        }
        catch (Exception failure)
        {
            var member = stream.Field is { } field ? $" The member is {field.DeclaringType}.{TypeMembers.NameOf(field)}." : "";
            throw new SerializationException($"{obj.GetType()} cannot be written: {failure.Message}{member}", failure);
        }
    }

    public override object FromBinary(byte[] bytes, Type type)
    {
        try
        {
            using var stream = new MessageStream(_hyperion, bytes);
            return stream.ReadValue() ?? throw new SerializationException("The message holds no object.");
        }
        catch (Exception failure) when (failure is not SerializationException)
        {
            // After a SerializationException, Akka.Remote drops the message and keeps the connection.
            throw new SerializationException($"Hyperion cannot read the message: {failure.Message}", failure);
        }
    }
}
