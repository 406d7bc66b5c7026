using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Serialization;

namespace HyperToken.Relay.Tests;

/// <summary>Notes which messages Akka.NET serializes to verify them, and hands them on as they are.</summary>
public sealed class ReferenceSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private static readonly ConcurrentDictionary<Guid, object> Underway = new();

    public static ConcurrentDictionary<Type, bool> Seen { get; } = new();

    public override int Identifier => 4711;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj)
    {
        Seen[obj.GetType()] = true;
        var key = Guid.NewGuid();
        Underway[key] = obj;
        return key.ToByteArray();
    }

    public override object FromBinary(byte[] bytes, Type type) =>
        Underway.Remove(new Guid(bytes), out var obj) ? obj : throw new KeyNotFoundException();
}
