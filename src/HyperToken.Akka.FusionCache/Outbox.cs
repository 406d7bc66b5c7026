using System.Buffers;
using HyperToken.Topics;
using Microsoft.Extensions.Logging;

namespace HyperToken.Caching;

/// <summary>
/// Publishes a node's invalidations in order and in batches, without blocking the caches. If the outbox must discard invalidations, it
/// notifies all nodes to drop their entries, and retries until that succeeds. FusionCache's auto-recovery would eventually give up
/// silently.
/// </summary>
internal sealed class Outbox(TimeProvider clock, ILogger log)
{
    public const int MaxBytes = 8 << 20;

    /// <summary>
    /// The size at which a batch is full. The last record may exceed it, but with keys of usual length a batch still fits into one pack.
    /// </summary>
    private const int BatchBytes = 24 << 10;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<byte[]> _records = new();
    private readonly ArrayBufferWriter<byte> _batch = new();
    private ITopics? _topics;
    private Task? _sending;
    private int _bytes;
    private bool _hasLoss;
    private bool _isClosed;

    /// <summary>Completes when all invalidations added so far are published or discarded.</summary>
    public Task Flushed => Volatile.Read(ref _sending) ?? Task.CompletedTask;

    /// <summary>Starts publishing. Until then, invalidations are queued.</summary>
    public void Open(ITopics topics)
    {
        lock (_lock)
        {
            _topics = topics;
            EnsureSending();
        }
    }

    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            if (_records.Count > 0 || _hasLoss)
                log.LogError("The node has stopped before it could publish its last invalidations. Other nodes may keep stale entries");

            Discard();
            _hasLoss = false;
        }
    }

    /// <exception cref="InvalidOperationException">The node has stopped.</exception>
    public void Add(byte[] record)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                CacheMetrics.Discarded.Add(1);
                throw new InvalidOperationException("The invalidation cannot reach other nodes, because this node has stopped.");
            }

            _records.Enqueue(record);
            _bytes += record.Length;
            if (_bytes > MaxBytes)
            {
                log.LogWarning("{Count} invalidations wait, which is too many. All nodes will drop their entries instead", _records.Count);
                Discard();
                _hasLoss = true;
            }

            EnsureSending();
        }
    }

    private void Discard()
    {
        CacheMetrics.Discarded.Add(_records.Count);
        _records.Clear();
        _bytes = 0;
    }

    private void EnsureSending()
    {
        if (_sending is not null || _topics is not { } topics)
            return;

        // The loop serves later callers too, so it must not inherit this caller's span or logging scope.
        using (ExecutionContext.SuppressFlow())
            _sending = Task.Run(() => SendAsync(topics));
    }

    private async Task SendAsync(ITopics topics)
    {
        while (TakeBatchOrEndSending() is var (batch, count))
        {
            try
            {
                await topics.PublishAsync(Batch.Topic, batch).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                log.LogWarning(failure, "Invalidations could not be published. All nodes will be told to drop their entries instead");
                CacheMetrics.Discarded.Add(count);
                lock (_lock)
                    _hasLoss = !_isClosed;

                await Task.Delay(RetryDelay, clock).ConfigureAwait(false);
            }
        }
    }

    private (byte[] Batch, int Count)? TakeBatchOrEndSending()
    {
        lock (_lock)
        {
            if (_hasLoss)
            {
                _hasLoss = false;
                return ([Batch.LossKind], 0);
            }

            if (_records.Count == 0)
            {
                _sending = null;
                return null;
            }

            var count = 0;
            _batch.ResetWrittenCount();
            _batch.Write([Batch.InvalidationsKind]);
            for (; _batch.WrittenCount < BatchBytes && _records.TryDequeue(out var record); count++)
            {
                _batch.Write(record);
                _bytes -= record.Length;
            }

            return (_batch.WrittenSpan.ToArray(), count);
        }
    }
}
