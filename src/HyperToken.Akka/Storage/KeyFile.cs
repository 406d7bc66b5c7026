using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Common.UserInput;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;

namespace HyperToken;

/// <summary>
/// Stores a peer's private key in a file (PKCS #8 in PEM), so that the peer keeps its id across restarts. Anybody who can read the file can
/// impersonate the peer, so only its owner should have access.
/// </summary>
public static class KeyFile
{
    private const string Label = "PRIVATE KEY";

    private static readonly ConditionalWeakTable<KeyPair, string> Paths = [];

    /// <summary>Reads the key from the file. If there is no file, generates a key and saves it with mode 0600.</summary>
    /// <remarks>By default, a peer with this key keeps its bans beside the file, with <c>.bans</c> added to the name.</remarks>
    /// <param name="path">The file.</param>
    /// <exception cref="KeyFileException">
    /// Other users have access to the file although the current user could prevent it, the file holds no valid key, or it cannot be read or
    /// written.
    /// </exception>
    public static KeyPair LoadOrCreate(string path) => LoadOrCreate(path, warn: null);

    /// <inheritdoc cref="LoadOrCreate(string)"/>
    /// <param name="path">The file.</param>
    /// <param name="warn">
    /// Called if other users can read the file and the current user cannot prevent it, as with a mounted secret or a mount without file
    /// modes.
    /// </param>
    public static KeyPair LoadOrCreate(string path, Action<string>? warn)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        try
        {
            var keys = File.Exists(path) ? Load(path, warn) : Create(path);
            Paths.Add(keys, Path.GetFullPath(path));
            return keys;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new KeyFileException($"The key file {path} cannot be used: {failure.Message}", failure);
        }
    }

    /// <summary>Returns the file that a key came from, or null.</summary>
    internal static string? PathOf(KeyPair? keys) => keys is not null && Paths.TryGetValue(keys, out var path) ? path : null;

    private static KeyPair Load(string path, Action<string>? warn)
    {
        if (!OperatingSystem.IsWindows())
            new KeyFileMode(File.GetUnixFileMode).Check(path, warn);

        try
        {
            var text = InputFile.ReadText(path);
            var fields = PemEncoding.Find(text);
            if (text[fields.Label] != Label)
                throw new KeyFileException(InvalidKeyMessage(path));

            return KeyPair.Import(Convert.FromBase64String(text[fields.Base64Data]));
        }
        catch (Exception invalid) when (invalid is InputFileException or ArgumentException or FormatException or CryptographicException)
        {
            throw new KeyFileException(InvalidKeyMessage(path), invalid);
        }
    }

    private static KeyPair Create(string path)
    {
        if (Directory.Exists(path))
            throw new KeyFileException($"The key file {path} cannot be used: it is a folder.");
        if (!Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))))
            throw new KeyFileException($"The key file {path} cannot be used: its folder does not exist.");

        var keys = KeyPair.Generate();
        try
        {
            var pem = PemEncoding.WriteString(Label, keys.ExportPrivateKey()) + '\n';
            AtomicFile.Write(path, Encoding.ASCII.GetBytes(pem), isPrivate: true, overwrite: false);
            return keys;
        }
        catch
        {
            keys.Dispose();
            throw;
        }
    }

    private static string InvalidKeyMessage(string path) =>
        $"The key file {path} does not hold a peer's key, a PKCS #8 private key on the curve P-256 in PEM; "
        + "name another file, or one that does not exist yet.";
}
