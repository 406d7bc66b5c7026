using System.Collections.Concurrent;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// Writes and reads plain messages with System.Text.Json. The JSON is that of <see cref="ExactJson"/> without <c>$id</c> and without the
/// names of declared collection types. So earlier releases read it, and either side can leave any message to that class.
/// </summary>
internal sealed class FastJson(JsonSerializerSettings settings)
{
    /// <summary>Names come from other nodes, so both their number and their length are limited. Json.NET reads the rest.</summary>
    private const int MaxNames = 4096, MaxNameLength = 1024;

    private static readonly DefaultSerializationBinder Binder = new();

    private readonly JsonForms _forms = new();
    private readonly ConcurrentDictionary<string, Named> _byName = new();
    private readonly bool _wasStandard = RuntimeFeature.IsDynamicCodeCompiled && AreStandard(settings);
    private readonly int _converters = settings.Converters.Count;
    private Named? _last;

    /// <summary>Ends each message. Its last byte is <see cref="ExactJson.Mark"/>.</summary>
    public static ReadOnlySpan<byte> Mark => "}  "u8;

    private static ReadOnlySpan<byte> Start => "{\"$type\":\""u8;

    /// <summary>An application may add a binder or a converter while it runs.</summary>
    private bool IsUsable =>
        _wasStandard && settings.SerializationBinder is null && settings.Converters.Count == _converters
        && JsonConvert.DefaultSettings is null;

    /// <summary>Returns false if Json.NET must write the message.</summary>
    public bool TryWrite(object message, JsonOutput output)
    {
        try
        {
            if (!IsUsable || _forms.OfMessage(message.GetType())?.TryWriteMessage(output, message) is not true)
                return false;

            output.EndWith(Mark[1..]);
            return true;
        }
        catch (Exception)
        {
            // Json.NET meets the same getter or name, and decides whether that is a failure.
            return false;
        }
    }

    /// <summary>Returns null if Json.NET must read the message.</summary>
    public object? TryRead(ReadOnlySpan<byte> json)
    {
        if (!json.EndsWith(Mark) || !json.StartsWith(Start) || !IsUsable)
            return null;

        try
        {
            var rest = json[Start.Length..];
            var reader = new Utf8JsonReader(json);
            return reader.Read() && FormOf(rest[..rest.IndexOf((byte)'"')])?.TryReadMessage(ref reader) is { } message && !reader.Read()
                ? message
                : null;
        }
        catch (Exception)
        {
            // Json.NET converts more values, and reports the cause if it fails too.
            return null;
        }
    }

    /// <summary>Whether the application has left Akka.NET's settings as they are.</summary>
    private static bool AreStandard(JsonSerializerSettings settings)
    {
        var standard = new JsonSerializerSettings
        {
            PreserveReferencesHandling = PreserveReferencesHandling.Objects,
            NullValueHandling = NullValueHandling.Ignore,
            DefaultValueHandling = DefaultValueHandling.Ignore,
            ConstructorHandling = ConstructorHandling.AllowNonPublicDefaultConstructor,
            TypeNameHandling = TypeNameHandling.All,
            ObjectCreationHandling = ObjectCreationHandling.Replace,
            ContractResolver = settings.ContractResolver,
            Converters = settings.Converters,
        };
        return settings.ContractResolver is DefaultContractResolver { NamingStrategy: null } resolver && IsAkkas(resolver)
            && settings.Converters.All(each => IsAkkas(each) || each.GetType() == typeof(DiscriminatedUnionConverter))
            && typeof(JsonSerializerSettings).GetProperties().Where(each => !each.IsDefined(typeof(ObsoleteAttribute), inherit: false))
                .All(each => Equals(each.GetValue(settings), each.GetValue(standard)));

        static bool IsAkkas(object part) => part.GetType().Assembly == typeof(ActorSystem).Assembly;
    }

    private IMessageForm? FormOf(ReadOnlySpan<byte> name) =>
        _last is { } last && name.SequenceEqual(last.Name) ? last.Form : name.Length > MaxNameLength ? null : (_last = Find(name))?.Form;

    private Named? Find(ReadOnlySpan<byte> utf8)
    {
        Span<char> name = stackalloc char[utf8.Length];
        name = name[..Encoding.UTF8.GetChars(utf8, name)];
        if (_byName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var known) || _byName.Count >= MaxNames)
            return known;

        var parsed = TypeName.Parse(StableNameSearch.Names.ToClrName(name.ToString()));
        var type = Binder.BindToType(parsed.AssemblyName?.FullName, parsed.FullName);
        return _byName[name.ToString()] = new(utf8.ToArray(), _forms.OfMessage(type));
    }

    private sealed record Named(byte[] Name, IMessageForm? Form);
}
