using System.Security.Cryptography;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Identity;

public sealed class KeyImportTests
{
    [Fact]
    public void A_key_that_Windows_calls_unsupported_should_only_be_a_bad_key()
    {
        using var keys = KeyPair.Generate();
        using var windows = new LikeWindows();
        Assert.False(KeyImport.TryImportPublic(windows, keys.PublicKey.Span));
        Assert.False(KeyImport.Verify(windows, "data"u8, keys.Sign("data"u8)));
    }

    [Fact]
    public void A_private_key_should_be_imported_without_a_user_profile()
    {
        using var keys = KeyPair.Generate();
        using var windows = new LikeWindows();
        var exported = keys.ExportPrivateKey();
        Assert.Equal(exported.Length, KeyImport.ImportPrivate(windows, exported));
        Assert.Equal(keys.Point.ToArray(), windows.Point);
    }

    /// <summary>Fails as Windows does for a point off the curve, and for PKCS #8 without a user profile.</summary>
    private sealed class LikeWindows : ECDsa
    {
        public byte[] Point { get; private set; } = [];

        public override void ImportSubjectPublicKeyInfo(ReadOnlySpan<byte> source, out int bytesRead) =>
            throw new PlatformNotSupportedException();

        public override void ImportPkcs8PrivateKey(ReadOnlySpan<byte> source, out int bytesRead) =>
            throw new CryptographicException("The system cannot find the file specified.");

        public override void ImportParameters(ECParameters parameters) => Point = [.. parameters.Q.X!, .. parameters.Q.Y!];

        public override byte[] SignHash(byte[] hash) => throw new PlatformNotSupportedException();

        public override bool VerifyHash(byte[] hash, byte[] signature) => throw new PlatformNotSupportedException();
    }
}
