using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>A JSON property that is no member of its type. It is written unless it is null, and earlier releases skip it.</summary>
internal sealed class AddedProperty : JsonProperty, IValueProvider
{
    private readonly Func<object, object?> _get;
    private readonly Action<object, object>? _set;

    public AddedProperty(string name, Type type, Func<object, object?> get, Action<object, object>? set = null)
    {
        _get = get;
        _set = set;
        PropertyName = name;
        UnderlyingName = name;
        PropertyType = type;
        ValueProvider = this;
        Readable = true;
        Writable = true;
        Required = Required.Default;
        NullValueHandling = Newtonsoft.Json.NullValueHandling.Ignore;
        DefaultValueHandling = Newtonsoft.Json.DefaultValueHandling.Include;

        // An application's binder would refuse types that its messages do not declare.
        TypeNameHandling = Newtonsoft.Json.TypeNameHandling.None;
    }

    /// <summary>Returns a contract that writes an object as one value, and creates it from that value.</summary>
    public static JsonObjectContract ContractOf<TData>(Type type, Func<object, TData?> toData, Func<TData?, object> fromData)
        where TData : class
    {
        var data = new AddedProperty("$data", typeof(TData), toData);
        return new JsonObjectContract(type)
        {
            Properties = { data },
            CreatorParameters = { data },
            OverrideCreator = arguments => fromData((TData?)arguments[0]),
        };
    }

    public object? GetValue(object target) => _get(target);

    public void SetValue(object target, object? value) => _set?.Invoke(target, value!);
}
