using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace HyperToken.SignalR;

/// <summary>The calls of this node that wait for a client's result, or for another node's response.</summary>
internal sealed class PendingCalls
{
    private readonly ConcurrentDictionary<string, Call> _calls = new();

    /// <summary>Returns an id that is unique among all nodes, and that no client can guess.</summary>
    public static string NewId() => $"{Guid.NewGuid():N}";

    /// <summary>Registers a pending call. Dispose it when nobody waits for it any more.</summary>
    public Call Open(string id, string connectionId, Type resultType) => _calls[id] = new Call(this, id, connectionId, resultType);

    public Call? Find(string id) => _calls.GetValueOrDefault(id);

    /// <summary>Completes a call with a client's result. A late result is ignored.</summary>
    /// <exception cref="InvalidOperationException">
    /// The call belongs to another client. The message matches that of SignalR without a backplane.
    /// </exception>
    public void Complete(string connectionId, CompletionMessage result)
    {
        if (Find(result.InvocationId!) is not { } call)
            return;
        if (call.ConnectionId != connectionId)
            throw new InvalidOperationException($"Connection ID '{connectionId}' is not valid for invocation ID '{call.Id}'.");

        call.Complete(result);
    }

    internal sealed class Call(PendingCalls owner, string id, string connectionId, Type resultType) : IInvocationBinder, IDisposable
    {
        private readonly TaskCompletionSource<CompletionMessage> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Id => id;

        public string ConnectionId => connectionId;

        public Type ResultType => resultType;

        public Task<CompletionMessage> Result => _result.Task;

        public void Complete(CompletionMessage result) => _result.TrySetResult(result);

        /// <summary>Completes the call with an error, unless it has completed already.</summary>
        public void Fail(string error) => Complete(CompletionMessage.WithError(id, error));

        /// <summary>Parses a result in the client's protocol. Only the caller's node knows the result's type.</summary>
        public void Complete(SerializedMessage result, IEnumerable<IHubProtocol> protocols)
        {
            try
            {
                var protocol = protocols.FirstOrDefault(each => each.Name == result.ProtocolName)
                    ?? throw new NotSupportedException($"This node lacks the hub protocol '{result.ProtocolName}'.");
                var bytes = new ReadOnlySequence<byte>(result.Serialized);
                Complete(protocol.TryParseMessage(ref bytes, this, out var message)
                    ? (CompletionMessage)message
                    : throw new FormatException("The message is incomplete."));
            }
            catch (Exception failure)
            {
                Fail($"Error trying to deserialize result to {resultType.Name}. {failure.Message}");
            }
        }

        public void Dispose() => owner._calls.TryRemove(id, out _);

        Type IInvocationBinder.GetReturnType(string invocationId) => resultType;

        IReadOnlyList<Type> IInvocationBinder.GetParameterTypes(string methodName) => throw new NotSupportedException();

        Type IInvocationBinder.GetStreamItemType(string streamId) => throw new NotSupportedException();
    }
}
