using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace HyperToken.Relay;

/// <summary>
/// A file that relays serve to browsers: the modules with which a web page becomes a client, their types, or a page to try them.
/// </summary>
internal sealed partial class BrowserFile
{
    private const string Resources = "HyperToken.Relay.";
    private const string Script = "text/javascript; charset=utf-8";
    private const string Types = "application/typescript; charset=utf-8";

    private readonly string _contentType;
    private readonly byte[] _content;

    // Ordered by size, smallest first. Browsers accept Brotli only over HTTPS.
    private readonly (string Encoding, byte[] Content)[] _compressed;
    private readonly EntityTagHeaderValue _tag;

    private BrowserFile(string path, string contentType, string text)
    {
        var content = Encoding.UTF8.GetBytes(text);
        Path = path;
        _contentType = contentType;
        _content = content;
        _compressed =
        [
            ("br", Compress(content, static target => new BrotliStream(target, CompressionLevel.SmallestSize))),
            ("gzip", Compress(content, static target => new GZipStream(target, CompressionLevel.SmallestSize))),
        ];

        // The ETag is weak, because it also covers the compressed variants.
        _tag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 8))}\"", isWeak: true);
    }

    /// <summary>
    /// All files. The build minifies <c>hypertoken.js</c> and the modules for forwarding and channels; the signed module is shortened here.
    /// </summary>
    public static IReadOnlyList<BrowserFile> All { get; } =
    [
        new("/hypertoken.js", Script, Read("hypertoken.js")),
        new("/hypertoken.d.ts", Types, Read("hypertoken.d.ts")),
        new("/hypertoken-signed.js", Script, CommentsAndIndentation().Replace(Read("hypertoken-signed.js"), "")),
        new("/hypertoken-signed.d.ts", Types, Read("hypertoken-signed.d.ts")),
        new("/hypertoken-forwarding.js", Script, Read("hypertoken-forwarding.js")),
        new("/hypertoken-forwarding.d.ts", Types, Read("hypertoken-forwarding.d.ts")),
        new("/hypertoken-channels.js", Script, Read("hypertoken-channels.js")),
        new("/hypertoken-channels.d.ts", Types, Read("hypertoken-channels.d.ts")),
        new("/demo", "text/html; charset=utf-8", Read("demo.html")),
        new("/demo.js", Script, Read("demo.js")),
        new("/demo-qr.js", Script, Read("demo-qr.js")),
    ];

    /// <summary>The file's path, relative to the relay's address.</summary>
    public string Path { get; }

    /// <summary>Returns the file that a request asks for; null if it asks for something else.</summary>
    /// <param name="request">The request. A WebSocket request never matches a file, whatever its path.</param>
    /// <param name="path">The path of the request, below that of the relay.</param>
    public static BrowserFile? Find(HttpRequest request, PathString path) =>
        (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) && !request.HttpContext.WebSockets.IsWebSocketRequest
            ? All.FirstOrDefault(file => file.Path == path.Value)
            : null;

    /// <summary>Sends the file, unless the browser has it already.</summary>
    public async Task ServeAsync(HttpContext context)
    {
        var requestHeaders = context.Request.GetTypedHeaders();
        var response = context.Response;
        response.Headers.ETag = _tag.ToString();
        response.Headers.Vary = HeaderNames.AcceptEncoding;
        response.Headers.XContentTypeOptions = "nosniff";

        // The relay may be updated at any time, and its clients with it.
        response.Headers.CacheControl = "no-cache";

        // Pages of other sites import the module from here.
        response.Headers.AccessControlAllowOrigin = "*";
        if (requestHeaders.IfNoneMatch.Any(known =>
            known.Equals(EntityTagHeaderValue.Any) || known.Compare(_tag, useStrongComparison: false)))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        var content = _content;
        foreach (var (encoding, compressed) in _compressed)
        {
            if (!requestHeaders.AcceptEncoding.Any(accepted => accepted.Value == encoding && accepted.Quality != 0))
                continue;

            response.Headers.ContentEncoding = encoding;
            content = compressed;
            break;
        }

        response.ContentType = _contentType;
        response.ContentLength = content.Length;
        await response.Body.WriteAsync(content, context.RequestAborted).ConfigureAwait(false);
    }

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(BrowserFile).Assembly.GetManifestResourceStream(Resources + name)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    /// <summary>Matches comment lines, empty lines and indentation, which make up a quarter of <c>hypertoken-signed.js</c>.</summary>
    [GeneratedRegex(@"^ *(//.*|/\*\*[^\0]*?\*/)?\n|^ +", RegexOptions.Multiline)]
    private static partial Regex CommentsAndIndentation();

    private static byte[] Compress(byte[] content, Func<Stream, Stream> into)
    {
        using var compressed = new MemoryStream();
        using (var compressor = into(compressed))
            compressor.Write(content);

        return compressed.ToArray();
    }
}
