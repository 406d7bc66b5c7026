using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using HyperToken.Overlay.Identity;

namespace HyperToken.Operations;

/// <summary>Formats the values of a report for a view.</summary>
internal static class ViewFormat
{
    /// <summary>
    /// For callers that may not see payloads. It leaves out a handler's exception, which can quote its message, and the name of a
    /// channel, with which anybody can join it.
    /// </summary>
    public static JsonSerializerOptions PublicJson { get; } = new(JsonSerializerOptions.Web)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { LeaveOutPrivateText } },
    };

    /// <summary>Returns the name of a value in camel case, like the fields of an answer.</summary>
    public static string Of<TEnum>(TEnum value)
        where TEnum : struct, Enum => JsonNamingPolicy.CamelCase.ConvertName(value.ToString());

    /// <summary>Returns a time in UTC, as <c>hypertoken log</c> prints it and <c>--since</c> reads it.</summary>
    public static string Of(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Returns milliseconds, to the microsecond.</summary>
    public static double Milliseconds(TimeSpan span) => Math.Round(span.TotalMilliseconds, 3);

    /// <summary>Returns the ids of contacts, in the same order.</summary>
    public static IReadOnlyList<string> Ids(IEnumerable<Contact> contacts) => [.. contacts.Select(contact => contact.Id.ToString())];

    /// <summary>Returns the address at which other processes can dial a contact, or null if they cannot.</summary>
    public static string? AddressOf(Contact contact) => contact.Address == Contact.InProcessAddress ? null : contact.Address;

    private static void LeaveOutPrivateText(JsonTypeInfo contract)
    {
        var name = contract.Type == typeof(SubscriptionView) ? "cause" : contract.Type == typeof(ChannelView) ? "name" : null;
        if (name is not null)
            contract.Properties.Single(property => property.Name == name).ShouldSerialize = static (_, _) => false;
    }
}
