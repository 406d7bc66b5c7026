namespace HyperToken.Serializers;

/// <summary>
/// The serialized form of a <see cref="Uri"/>, whose own fields hold .NET internals. Do not rename this type or its fields: messages
/// contain their names.
/// </summary>
internal sealed class UriSurrogate(Uri uri)
{
    private readonly string _text = uri.OriginalString;
    private readonly bool _isAbsolute = uri.IsAbsoluteUri;

    public Uri ToUri() => new(_text, _isAbsolute ? UriKind.Absolute : UriKind.Relative);
}
