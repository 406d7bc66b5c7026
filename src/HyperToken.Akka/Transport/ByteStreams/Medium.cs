namespace HyperToken.Transport.ByteStreams;

/// <summary>The transport and encryption of a network connection, as shown to operators.</summary>
/// <param name="Transport"><c>tcp</c>, <c>webSocket</c> or <c>akkaRemote</c>.</param>
/// <param name="Encryption">
/// <c>tls1.3</c> or <c>tls1.2</c> with the peers' keys; <c>wss</c> or <c>akkaRemote</c> with other certificates; or <c>none</c>.
/// </param>
internal sealed record Medium(string Transport, string Encryption)
{
    public const string NoEncryption = "none";

    public static readonly Medium Tcp = new("tcp", NoEncryption);

    public static Medium WebSocket(bool isSecure) => new("webSocket", isSecure ? "wss" : NoEncryption);

    public static Medium AkkaRemote(bool isSecure) => new("akkaRemote", isSecure ? "akkaRemote" : NoEncryption);

    public override string ToString() => $"{Transport}, encryption {Encryption}";
}
