namespace HyperToken.Relay.Tests.Protocol;

/// <summary>Presence, with clients of two relays.</summary>
public sealed class NetworkPresenceTests : PresenceTests
{
    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartNetworkAsync();
}

/// <summary>Messages between clients of two relays.</summary>
public sealed class NetworkMessageTests : MessageTests
{
    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartNetworkAsync();
}

/// <summary>Signals between clients of two relays.</summary>
public sealed class NetworkSignallingTests : SignallingTests
{
    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartNetworkAsync();
}

/// <summary>Rooms with clients of two relays.</summary>
public sealed class NetworkRoomTests : RoomTests
{
    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartNetworkAsync();
}

/// <summary>Either encoding, between clients of two relays.</summary>
public sealed class NetworkEncodingTests : EncodingTests
{
    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartNetworkAsync();
}
