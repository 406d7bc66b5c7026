using System.Numerics;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;

namespace HyperToken.Serialization;

/// <summary>
/// Akka.NET omits <c>false</c>, 0 and null, so a member's initializer would win. The property <c>$defaults</c> names the omitted members.
/// Writing their values instead would pass nulls to converters, and default structs to getters, that never had to handle them.
/// </summary>
internal static class JsonDefaults
{
    private const char Separator = ',';

    /// <summary>Types with values that equal the default but differ from it, such as 0.00 and the first instant in UTC.</summary>
    private static readonly Type[] WithSeveralZeros =
    [
        typeof(decimal), typeof(Decimal32), typeof(Decimal64), typeof(Decimal128),
        typeof(double), typeof(float), typeof(Half), typeof(BFloat16), typeof(DateTime),
    ];

    public static void Preserve(ObjectShape shape, JsonSerializer settings, bool mayAddProperty)
    {
        var omissions = shape.Members.Where(member => member.IsSent).Select(member => OmitOnlyZero(member, settings))
            .Where(omission => omission.Member.CanAssign).ToArray();
        var startsAsZero = shape.Type.IsValueType && !shape.HasParameters && !HasInitializers(shape.Type);
        if (startsAsZero || omissions is [])
            return;

        if (!mayAddProperty)
        {
            foreach (var omission in omissions.IntersectBy(shape.Assigned, omission => omission.Member))
                WriteAlways(omission);

            return;
        }

        var byName = omissions.ToDictionary(omission => omission.Name).GetAlternateLookup<ReadOnlySpan<char>>();
        shape.Contract.Properties.Add(new AddedProperty("$defaults", typeof(string), target => NamesOf(omissions, target), Reset));

        void Reset(object target, object value)
        {
            var names = ((string)value).AsSpan();
            foreach (var name in names.Split(Separator))
            {
                // A setter may refuse the default, or record that it was called.
                if (byName.TryGetValue(names[name], out var omission) && !omission.AppliesTo(target))
                    omission.Member.SetValue(target, omission.Zero);
            }
        }
    }

    private static string? NamesOf(Omission[] omissions, object target)
    {
        List<string>? names = null;
        foreach (var omission in omissions)
        {
            if (omission.IsWanted(target) && omission.AppliesTo(target))
                (names ??= []).Add(omission.Name);
        }

        return names is null ? null : string.Join(Separator, names);
    }

    /// <summary>Makes Json.NET omit no value but the zero of the member's type.</summary>
    private static Omission OmitOnlyZero(JsonMember member, JsonSerializer settings)
    {
        var property = member.Property;
        var type = member.Type;
        var shouldSerialize = property.ShouldSerialize;
        var isSpecified = property.GetIsSpecified;
        var zero = type is { IsValueType: true, IsByRefLike: false } && Nullable.GetUnderlyingType(type) is null
            ? RuntimeHelpers.GetUninitializedObject(type)
            : null;
        var isMisjudged = property.DefaultValue is not null || HasInitializers(type) || WithSeveralZeros.Contains(type);
        var handling = property.DefaultValueHandling ?? settings.DefaultValueHandling;
        var omission = new Omission(member, zero, IsBitwise: isMisjudged || handling == DefaultValueHandling.Include, IsWanted);
        if (isMisjudged && handling == DefaultValueHandling.Ignore)
        {
            property.DefaultValueHandling = DefaultValueHandling.Include;
            if (property.DefaultValue is null && !HasInitializers(type))
                property.ShouldSerialize = target => IsWanted(target) && !omission.AppliesTo(target);
        }

        return omission;

        bool IsWanted(object target) => shouldSerialize?.Invoke(target) is not false && isSpecified?.Invoke(target) is not false;
    }

    private static bool HasInitializers(Type type) => type.IsValueType && type.GetConstructor([]) is not null;

    /// <summary>The alternative for a type whose reader would refuse or collect an unknown property.</summary>
    private static void WriteAlways(Omission omission)
    {
        var member = omission.Member;
        var property = omission.Member.Property;
        if ((member.Type.IsValueType && !JsonValues.IsSimple(member.Type)) || property.Converter is { CanRead: true })
            return;

        property.ShouldSerialize = omission.IsWanted;
        property.DefaultValueHandling ??= DefaultValueHandling.Include;
        if (property.Required == Required.Default)
            property.NullValueHandling ??= NullValueHandling.Include;
    }

    private sealed record Omission(JsonMember Member, object? Zero, bool IsBitwise, Predicate<object> IsWanted)
    {
        public string Name => Member.Property.PropertyName!;

        public bool AppliesTo(object target) =>
            Member.GetValue(target) is not { } value
            || (Zero is not null && (IsBitwise ? RuntimeHelpers.Equals(value, Zero) : value.Equals(Zero)));
    }
}
