using HyperToken.Messaging.Handlers;
using HyperToken.Overlay.Keepers;
using HyperToken.Serialization;

namespace HyperToken.TopicHosts;

/// <summary>The types that a subscriber has handlers for. Immutable.</summary>
internal sealed class MessageTypes(params Type[] types)
{
    public static readonly MessageTypes All = new(typeof(object));

    /// <inheritdoc cref="Outcome.TypesId"/>
    public ulong Id { get; } = types.Aggregate(0UL, (id, type) => id ^ Placement.RankOf($"{type}", node: ""));

    /// <summary>Returns the position of the most specific type that an object has, or -1.</summary>
    public int IndexOf(object content)
    {
        var best = -1;
        for (var i = 0; i < types.Length; i++)
        {
            if (types[i].IsInstanceOfType(content) && (best < 0 || types[best].IsAssignableFrom(types[i])))
                best = i;
        }

        return best;
    }

    public bool Includes(object content) => IndexOf(content) >= 0;

    public bool Includes(Type type) => Array.Exists(types, type.IsAssignableTo);

    /// <summary>Whether a message may have the node create an object of a type for this subscriber.</summary>
    public bool MayCreate(Type type)
    {
        foreach (var declared in types)
        {
            if (CreatableTypes.Allows(declared, type))
                return true;
        }

        return false;
    }

    public bool IsOnly(Type type) => types is [var only] && only == type;

    /// <summary>Returns the type that is named like a class or one of its base classes, or null.</summary>
    public Type? NamesakeOf(Type other)
    {
        for (var type = other; type is not null; type = type.BaseType)
        {
            foreach (var own in types)
            {
                if (AreNamedAlike(own, type))
                    return own;
            }
        }

        return null;
    }

    public override string ToString() => string.Join<Type>(" and ", types);

    /// <summary><c>Order.Created</c> and <c>Refund.Created</c> differ on purpose, as do the envelopes of different types.</summary>
    private static bool AreNamedAlike(Type one, Type other) =>
        one.Name == other.Name
        && (!one.IsNested || !other.IsNested || one.DeclaringType!.Name == other.DeclaringType!.Name)
        && one.GenericTypeArguments.Zip(other.GenericTypeArguments).All(pair => AreNamedAlike(pair.First, pair.Second));
}
