using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Serialization;
using Akka.Util;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Linq;

namespace HyperToken.Serialization;

/// <summary>
/// Writes and reads the JSON of Akka.NET's serializer, including the values that this serializer loses. Earlier releases read with that
/// serializer, so the format only gains properties, which they skip. Any thread may call it.
/// </summary>
/// <remarks>
/// A message that cannot arrive equal gets a warning rather than an exception. Subscribers on the publisher's node get the original object,
/// so working programs publish such messages.
/// </remarks>
internal sealed class ExactJson
{
    /// <summary>System.Text.Json binds 64 levels, and a list takes two here.</summary>
    public const int MaxDepth = 130;

    /// <summary>
    /// Ends a message whose members are all complete. Without it, a message is read as earlier releases read it, so never trim the content.
    /// It is white space because those releases ignore it, even after a bare string or with settings that refuse unknown properties.
    /// </summary>
    public const char Mark = ' ';

    public const string Unreadable = "cannot be read back, so only plain subscribers on this node get it";

    private const int MaxLogged = 1000;

    private static readonly ConditionalWeakTable<NewtonSoftJsonSerializer, ExactJson> Instances = [];
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private static readonly int? DefaultMaxDepth = new JsonSerializerSettings().MaxDepth;

    /// <summary>The program's types limit the size of both.</summary>
    private readonly ConcurrentDictionary<(Type Type, string Problem), bool> _warned = new();
    private readonly ConcurrentDictionary<Type, bool> _messageTypes = new();
    private readonly NewtonSoftJsonSerializer _akka;
    private readonly ActorSystem _system;
    private readonly ILoggingAdapter _log;
    private readonly JsonContracts _writing;
    private readonly JsonContracts _reading;
    private readonly NonPublicTrials _trials;

    private ExactJson(NewtonSoftJsonSerializer akka, ActorSystem system)
    {
        _akka = akka;
        _system = system;
        _log = Logging.GetLogger(system, typeof(ExactJson));
        _writing = new JsonContracts(this, isReading: false);
        _reading = new JsonContracts(this, isReading: true);
        _trials = new NonPublicTrials(this);
        Fast = new FastJson(Settings);
    }

    public FastJson Fast { get; }

    public JsonSerializerSettings Settings => _akka.Settings;

    /// <summary>Returns null unless the serializer is Akka.NET's own for JSON. Callers keep the last result to save a lookup.</summary>
    public static ExactJson? For(Serializer serializer, ActorSystem system, ref ExactJson? last) =>
        last is { } known && known._akka == serializer ? known
        : serializer.GetType() == typeof(NewtonSoftJsonSerializer) ? last = For((NewtonSoftJsonSerializer)serializer, system)
        : null;

    public static ExactJson For(NewtonSoftJsonSerializer akka, ActorSystem system) =>
        Instances.GetOrAdd(akka, static (akka, system) => new ExactJson(akka, system), system);

    public byte[] Write(object message)
    {
        using var writer = new MessageWriter(WarnOnce);
        if (TryWriteAll(message, writer) is { } json)
            return Check(json, message, writer);

        // The first attempt may have been the one to meet a new type.
        var sendable = new NonPublicValues(_trials.FindSendable(message));
        using var second = new MessageWriter(WarnOnce) { NonPublic = sendable, NeedsTrialRead = writer.NeedsTrialRead };
        return Check(Encode(Write(message, second), message.GetType(), second), message, second);
    }

    public string Write(object message, MessageWriter writer) => writer.Write(message, CreateSerializer(), _writing);

    /// <summary>Reads a message without a warning, to learn what a receiver would get.</summary>
    public Readability ReadabilityOf(byte[] json)
    {
        try
        {
            ReadAllMembers(json);
            return Readability.Complete;
        }
        catch (Exception)
        {
            return TryReadWithAkka(json) is null ? Readability.None : Readability.OnlyWithAkka;
        }
    }

    public object? Read(byte[] json)
    {
        // Earlier releases wrote some values incompletely. Those must not replace what a constructor puts into a get-only member.
        if (json is not [.., (byte)Mark])
            return TryReadWithAkka(json) ?? ReadAllMembers(json);

        try
        {
            return ReadAllMembers(json);
        }
        catch (Exception cause)
        {
            // Akka.NET skips get-only members, so a message with an unreadable one has always arrived.
            if (TryReadWithAkka(json) is not { } message)
                throw;

            WarnOnce(message.GetType(), "arrives without its get-only members, and with initializers in place of defaults", cause.Message);
            return message;
        }
    }

    public bool HaveSameJson(object one, object other)
    {
        try
        {
            return TextOf(one) == TextOf(other);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The getters of a blank object may throw. Then it differs from any object that was sent.
            return false;
        }
    }

    private string TextOf(object value)
    {
        using var writer = new MessageWriter(warn: null) { OmitsComputedValues = true };
        return Write(value, writer);
    }

    /// <summary>Returns null if a non-public member may be the reason why the message cannot be written or read.</summary>
    private byte[]? TryWriteAll(object message, MessageWriter writer)
    {
        try
        {
            var json = Encode(Write(message, writer), message.GetType(), writer);
            return _trials.ReadabilityOf(json, writer.NonPublic) == Readability.Complete ? json : null;
        }
        catch (Exception) when (writer.NonPublic.Written.Count > 0)
        {
            return null;
        }
    }

    /// <summary>Warns of what does not arrive, and returns the JSON.</summary>
    private byte[] Check(byte[] json, object message, MessageWriter writer)
    {
        foreach (var value in writer.NonPublic.LeftOut)
            WarnOfLeftOut(value);

        // A message that a converter writes passes none of the contracts that ask for a trial.
        var isNewType = !_messageTypes.ContainsKey(message.GetType()) && _messageTypes.TryAdd(message.GetType(), true);
        if (writer.NeedsTrialRead || isNewType)
            ReadOnTrial(json, message, expectsEqual: writer.NeedsTrialRead && !writer.HasWarned && writer.NonPublic.LeftOut.Count == 0);

        return json;
    }

    /// <summary>Returns a serializer with the application's settings. It remembers references, so it serves only one message.</summary>
    private JsonSerializer CreateSerializer()
    {
        var serializer = JsonSerializer.CreateDefault(Settings);
        serializer.SerializationBinder = new CreatableTypeBinder(serializer.SerializationBinder);

        // In this list, the converter for F# inspects the attributes of every value. Json.NET applies it anyway, once for each type.
        if (serializer.Converters is [.., var last] && last.GetType() == typeof(DiscriminatedUnionConverter))
            serializer.Converters.Remove(last);

        return serializer;
    }

    private object? ReadAllMembers(byte[] json)
    {
        var serializer = CreateSerializer();
        if (serializer.ContractResolver.GetType().Assembly == typeof(ActorSystem).Assembly)
            serializer.ContractResolver = _reading;
        else
            WarnOnce(serializer.ContractResolver.GetType(), "reads topic messages", "defaults and get-only members may be lost.");

        serializer.CheckAdditionalContent = true;
        serializer.MaxDepth = Settings.MaxDepth == DefaultMaxDepth ? MaxDepth : Settings.MaxDepth;
        using var reader = new JsonTextReader(new StringReader(Encoding.UTF8.GetString(json)));
        if (json is [(byte)'"', ..])
            return reader.ReadAsString();

        return serializer.Deserialize(reader) switch
        {
            ISurrogate surrogate => surrogate.FromSurrogate(_system),

            // Akka.NET has encodings of its own for objects without a type name, such as numbers.
            JObject => _akka.FromBinary(json, type: null),
            var message => message,
        };
    }

    private object? TryReadWithAkka(byte[] json)
    {
        try
        {
            return _akka.FromBinary(json, type: null);
        }
        catch (Exception)
        {
            // The caller reports its own failure, because this one may only say that Akka.NET lacks a feature.
            return null;
        }
    }

    private static byte[] Encode(string json, Type type, MessageWriter writer)
    {
        try
        {
            return StrictUtf8.GetBytes(json);
        }
        catch (EncoderFallbackException)
        {
            var bytes = Encoding.UTF8.GetBytes(json);
            var place = JsonLosses.FirstDifference(json, Encoding.UTF8.GetString(bytes)) is { } path ? $"'{path}'" : "a key";
            writer.Warn(type, "holds text with half of a surrogate pair", $"it arrives as U+FFFD in {place}.");
            return bytes;
        }
    }

    private void ReadOnTrial(byte[] json, object message, bool expectsEqual)
    {
        var type = message.GetType();
        try
        {
            var copy = Read(json);
            if (copy is JToken && message is not JToken)
                WarnOnce(type, JsonLosses.LostType, JsonLosses.LostTypeAdvice);
            else if (copy is not null && expectsEqual && JsonLosses.FirstDifference(TextOf(message), TextOf(copy)) is { } path)
                WarnOnce(type, "arrives changed", $"see '{path}'.");
        }
        catch (Exception cause)
        {
            WarnOnce(type, Unreadable, cause.Message);
        }
    }

    private void WarnOnce(Type type, string problem, string detail)
    {
        if (_warned.TryAdd((type, problem), true))
            Warn(type, problem, detail);
    }

    /// <summary>Warns once for each member, because later messages of the same type may lose other members.</summary>
    private void WarnOfLeftOut(NonPublicValue value)
    {
        var type = value.Member.Info.DeclaringType!;
        var name = value.Member.Info.Name;
        if (_warned.TryAdd((type, name), true))
            Warn(type, JsonLosses.LostFields, $"{name}. Its {value.Type} cannot be sent. Add [IgnoreDataMember] if no receiver needs it.");
    }

    private void Warn(Type type, string problem, string detail) =>
        _log.Warning("{Type} {Problem}: {Detail}", type, problem, detail[..Math.Min(detail.Length, MaxLogged)]);
}
