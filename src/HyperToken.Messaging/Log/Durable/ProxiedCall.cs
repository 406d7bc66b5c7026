using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>A call that a member makes for a peer outside its cluster. <see cref="ProxyClient"/> is the other side.</summary>
internal sealed class ProxiedCall(DurableDeclaration declaration, OwnObject own, Action<ProxyResult> report) : IDurableCall
{
    public DurableDeclaration Declaration => declaration;

    public OwnObject Object => own;

    public (int Copies, TimeSpan Limit)? InFiles { get; private init; }

    public bool IsCancelled => false;

    public bool HasResult { get; private set; }

    public int OtherCopies { get; set; }

    /// <summary>Returns the calls of a request that may be published. The answer follows when all of its calls have ended.</summary>
    public static ProxiedCall[] Read(ProxyCalls request, int maxPayloadBytes, Action<ProxyResults> answer)
    {
        var declaration = new DurableDeclaration(request.Topic);
        var results = new ProxyResult[request.Calls.Count];
        var open = results.Length;
        var calls = new List<ProxiedCall>();
        foreach (var (index, call) in request.Calls.Index())
        {
            if (call.Payload.Length > maxPayloadBytes)
                Refuse(index, $"The member's hypertoken.broadcast.max-payload is only {maxPayloadBytes} bytes.");
            else if (TopicMessage.TryRead(call.Payload.Span) is not { } message || !declaration.Covers(message.Topic))
                Refuse(index, $"The message is malformed, or is not for '{request.Topic}'.");
            else
                calls.Add(CallOf(call, message.Topic, index));
        }

        return [.. calls];

        ProxiedCall CallOf(ProxyCall call, string topic, int index) =>
            new(declaration, new OwnObject(topic, Original: default, call.Payload.Memory), result => Report(index, result))
            {
                InFiles = call.Files == 0 ? null : ((int)call.Files, TimeSpan.FromMilliseconds(call.LimitMillis)),
            };

        void Refuse(int index, string reason) => Report(index, new ProxyResult { Outcome = (uint)DurableOutcome.Refused, Reason = reason });

        void Report(int index, ProxyResult result)
        {
            results[index] = result;
            if (--open == 0)
                answer(new ProxyResults { Results = { results } });
        }
    }

    public void End(DurableOutcome outcome, string reason)
    {
        HasResult = true;
        report(new ProxyResult { Outcome = (uint)outcome, Reason = reason, Copies = (uint)OtherCopies + 1 });
    }
}
