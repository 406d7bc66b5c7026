using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>Stops a relay's clock until it is disposed, so that no deadline of the relay passes, however slow the machine is.</summary>
internal sealed class FrozenClock : TimeProvider, IDisposable
{
    private readonly ClientRelay _relay;
    private readonly long _timestamp = System.GetTimestamp();

    public FrozenClock(ClientRelay relay)
    {
        _relay = relay;
        relay.Shared.Clock.Timestamps = this;
    }

    public override long GetTimestamp() => _timestamp;

    public void Dispose() => _relay.Shared.Clock.Timestamps = System;
}
