using System.Globalization;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Writes one message, and numbers its objects so that every reader can resolve the references between them.</summary>
internal sealed class MessageWriter : JsonTextWriter, IReferenceResolver
{
    [ThreadStatic]
    private static MessageWriter? _current;

    private readonly OrderedDictionary<object, string> _ids = new(ReferenceEqualityComparer.Instance);
    private readonly StringWriter _text;
    private Action<Type, string, string>? _warn;
    private int _lastId;

    public MessageWriter(Action<Type, string, string>? warn)
        : this(new StringWriter(CultureInfo.InvariantCulture)) => _warn = warn;

    private MessageWriter(StringWriter text)
        : base(text) => _text = text;

    /// <summary>The writer on this thread. Json.NET passes none to the callbacks of a contract.</summary>
    public static MessageWriter Current => _current ?? new MessageWriter(warn: null);

    public static bool IsComparing => _current is { OmitsComputedValues: true };

    /// <summary>Whether the message is unlike earlier ones, so that the publisher should check that it arrives.</summary>
    public bool NeedsTrialRead { get; set; }

    /// <summary>Whether a loss in the current value would reach a subscriber.</summary>
    public bool ReportsLosses => _warn is not null;

    public bool HasWarned { get; private set; }

    /// <summary>Whether the text serves to compare objects. Computed properties would disturb that, as they may read a clock.</summary>
    public bool OmitsComputedValues { get; init; }

    public bool IsInSkippableValue { get; private set; }

    public bool IsAtFirstKey { get; set; }

    public NonPublicValues NonPublic { get; init; } = new();

    /// <summary>The enclosing objects that a reader can only create after it has read their members.</summary>
    public Stack<object> Unconstructed { get; } = new();

    public string Write(object message, JsonSerializer serializer, JsonContracts contracts)
    {
        serializer.Formatting = Formatting.None;
        serializer.ContractResolver = contracts;
        if (!contracts.HasOwnReferenceResolver)
            serializer.ReferenceResolver = this;

        var outer = _current;
        _current = this;
        try
        {
            JsonValues.Untyped.WriteJson(this, message, serializer);

            // A bare date is a JSON string, and the mark would make it arrive as one.
            if (message is not (DateTime or DateTimeOffset))
                _text.Write(ExactJson.Mark);

            return _text.ToString();
        }
        catch (InvalidOperationException failure) when (failure.GetType() == typeof(InvalidOperationException))
        {
            // Json.NET names the member if a getter throws, but not if an enumerator does.
            throw new InvalidOperationException($"{message.GetType()} cannot be written at '{Path}': {failure.Message}", failure);
        }
        finally
        {
            _current = outer;
        }
    }

    public void Warn(Type type, string problem, string detail)
    {
        HasWarned |= ReportsLosses;
        _warn?.Invoke(type, problem, detail);
    }

    /// <summary>Writes a value that a reader may skip, and forgets its objects, because a reference to one would arrive as null.</summary>
    public void WriteSkippable(Action write, bool reportsLosses)
    {
        var known = _ids.Count;
        var wasInside = IsInSkippableValue;
        var warn = _warn;
        IsInSkippableValue = true;
        _warn = reportsLosses ? warn : null;
        write();
        IsInSkippableValue = wasInside;
        _warn = warn;
        while (!wasInside && _ids.Count > known)
            _ids.RemoveAt(_ids.Count - 1);
    }

    public override void WriteStartObject()
    {
        base.WriteStartObject();
        if (Top < ExactJson.MaxDepth)
            return;

        // Without this limit, a long chain or a loop through a private getter could also overflow the stack.
        if (NonPublic.Enclosing is { } member)
            throw new JsonSerializationException($"{member.Info.Name} is nested too deeply.");

        NeedsTrialRead = true;
    }

    bool IReferenceResolver.IsReferenced(object context, object value)
    {
        if (!_ids.ContainsKey(value))
            return false;
        if (Unconstructed.Contains(value, ReferenceEqualityComparer.Instance))
            Warn(value.GetType(), "contains itself", $"the reference near '{Path}' arrives as null. Add a parameterless constructor.");

        return true;
    }

    string IReferenceResolver.GetReference(object context, object value) =>
        _ids.TryGetValue(value, out var id) ? id : _ids[value] = (++_lastId).ToString(CultureInfo.InvariantCulture);

    object IReferenceResolver.ResolveReference(object context, string reference) => throw new NotSupportedException();

    void IReferenceResolver.AddReference(object context, string reference, object value) => throw new NotSupportedException();
}
