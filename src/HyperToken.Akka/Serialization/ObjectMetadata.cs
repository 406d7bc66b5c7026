using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Wire;
using HyperToken.Topics;

namespace HyperToken.Serialization;

/// <summary>Writes and reads what only some objects have: a caller's id, headers, <c>tracestate</c> and baggage.</summary>
internal static class ObjectMetadata
{
    private const int MaxCallerIdLength = 256, MaxTraceStateLength = 512;

    /// <summary>The limits for headers, and again for baggage.</summary>
    private const int MaxEntries = 64, MaxBytes = 8 << 10;

    /// <summary>More than the other limits add up to.</summary>
    private const int MaxEncodedBytes = 32 << 10;

    /// <summary>Returns null if there is nothing to write.</summary>
    /// <exception cref="ArgumentException">An option exceeds its limits.</exception>
    public static byte[]? Write(in PublishOptions options, Activity? span)
    {
        if (options is { CallerId: null, Headers: null } && span?.TraceStateString is null && span?.Baggage.Any() != true)
            return null;
        if (options.CallerId is { Length: 0 or > MaxCallerIdLength })
            throw new ArgumentException($"A caller's id has 1 to {MaxCallerIdLength} characters.", nameof(options));

        var metadata = new TopicMetadata { CallerId = options.CallerId ?? "" };
        var bytes = 0L;
        foreach (var (name, value) in options.Headers?.AsEnumerable() ?? [])
        {
            if (string.IsNullOrEmpty(name) || value is null)
                throw new ArgumentException($"The header '{name}' lacks a name or a value.", nameof(options));

            bytes += SizeOf(name, value);
            metadata.Headers[name] = value;
            if (metadata.Headers.Count > MaxEntries || bytes > MaxBytes)
                throw new ArgumentException($"A message has at most {MaxEntries} headers, with {MaxBytes} bytes in all.", nameof(options));
        }

        if (span is not null)
            AddTrace(metadata, span);

        return metadata.CalculateSize() == 0 ? null : metadata.ToByteArray();
    }

    /// <summary>Returns null if there is no metadata, or if it is malformed.</summary>
    public static TopicMetadata? Read(byte[]? bytes) =>
        bytes is { Length: <= MaxEncodedBytes } ? ProtobufReader.TryParse(TopicMetadata.Parser, bytes) : null;

    /// <summary>Returns the context of the publishing span, or the default.</summary>
    public static ActivityContext TraceContextOf(string? traceParent, TopicMetadata? metadata) =>
        ActivityContext.TryParse(traceParent, metadata?.TraceState is { Length: > 0 } state ? state : null, isRemote: true, out var parent)
            ? parent
            : default;

    /// <summary>Gives a receiver's span the publisher's baggage.</summary>
    public static Activity? WithBaggage(this Activity? span, TopicMetadata? metadata)
    {
        foreach (var (name, value) in metadata?.Baggage.Take(MaxEntries) ?? [])
            span?.AddBaggage(name, value);

        return span;
    }

    /// <summary>Leaves out what exceeds the limits: it may come from a stranger's HTTP request, and must not fail the call.</summary>
    private static void AddTrace(TopicMetadata metadata, Activity span)
    {
        metadata.TraceState = span.TraceStateString is { Length: <= MaxTraceStateLength } state ? state : "";
        var bytes = 0L;

        // The newest value of a name comes first.
        foreach (var (name, value) in span.Baggage.DistinctBy(item => item.Key).Take(MaxEntries))
        {
            if (name is not null && value is not null && bytes + SizeOf(name, value) is <= MaxBytes and var total)
            {
                metadata.Baggage[name] = value;
                bytes = total;
            }
        }
    }

    private static long SizeOf(string name, string value) => (long)Encoding.UTF8.GetByteCount(name) + Encoding.UTF8.GetByteCount(value);
}
