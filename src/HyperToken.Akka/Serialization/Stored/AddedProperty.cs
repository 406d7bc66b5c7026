using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>A JSON property that is no member of its type.</summary>
internal sealed class AddedProperty : JsonProperty, IValueProvider
{
    private readonly Action<object, object>? _set;

    public AddedProperty(string name, Type type, Action<object, object>? set = null)
    {
        _set = set;
        PropertyName = name;
        PropertyType = type;
        ValueProvider = this;
        Writable = true;
        Required = Newtonsoft.Json.Required.Default;
        NullValueHandling = Newtonsoft.Json.NullValueHandling.Ignore;
        DefaultValueHandling = Newtonsoft.Json.DefaultValueHandling.Include;
        TypeNameHandling = Newtonsoft.Json.TypeNameHandling.None;
    }

    /// <summary>Returns a contract that creates an object from the one value in its property <c>$data</c>.</summary>
    public static JsonObjectContract ContractOf<TData>(Type type, Func<TData?, object> create)
    {
        var data = new AddedProperty("$data", typeof(TData));
        return new JsonObjectContract(type)
        {
            Properties = { data },
            CreatorParameters = { data },
            OverrideCreator = arguments => create((TData?)arguments[0]),
        };
    }

    public object? GetValue(object target) => null;

    public void SetValue(object target, object? value) => _set?.Invoke(target, value!);
}
