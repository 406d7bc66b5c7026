using System.Net;
using System.Net.Sockets;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Peers reject forged contacts.</summary>
public sealed class ForgedContactTests : IAsyncLifetime
{
    private readonly KeyPair _keys = KeyPair.Generate();
    private readonly TcpListener _trap = new(IPAddress.Loopback, 0);
    private NetworkPeer _target = null!;
    private NetworkPeer _third = null!;

    private string Trap => $"ws://{_trap.LocalEndpoint}/overlay";

    public async Task InitializeAsync()
    {
        _trap.Start();
        (_target, _third) = (await NetworkPeer.StartAsync(), await NetworkPeer.StartAsync());
        await _third.JoinAsync(_target);
    }

    public async Task DisposeAsync()
    {
        await _third.DisposeAsync();
        await _target.DisposeAsync();
        _trap.Stop();
        _keys.Dispose();
    }

    [Theory]
    [InlineData(ContactMode.Server)]
    [InlineData(ContactMode.Leaf)]
    public async Task A_false_address_or_mode_of_a_third_peer_should_cost_the_link_and_change_nothing(ContactMode mode)
    {
        await using var attacker = await Attacker.ConnectAsync(_target, _keys);
        await attacker.SendAsync(new HelloFrame(Contact.Sign(_keys, "ws://127.0.0.1:9/overlay")) { Abilities = LinkAbilities.All });
        var real = _third.Peer.Contact;
        await attacker.SendAsync(new FindNodeReplyFrame(1, [Resigned(new Contact(real.Id, Trap, mode, sequence: real.Sequence + 1))]));

        await RefusedAsync();
        await _target.BroadcastAsync("still there");
        await Poll.UntilAsync(() => _third.Received.Contains("still there"), "the third is reached where it is");
        Assert.Equal(_third.Address, (await _target.Peer.InspectAsync()).Table.Find(real.Id)!.Address);
        Assert.False(_trap.Pending());
    }

    [Fact]
    public async Task A_peer_with_an_unsigned_contact_should_get_no_link()
    {
        await using var attacker = await Attacker.ConnectAsync(_target, _keys);
        await attacker.SendAsync(new HelloFrame(new Contact(_keys.Id, Trap)));
        await RefusedAsync();
    }

    [Fact]
    public async Task A_peer_that_sends_an_unsigned_contact_update_should_lose_its_link()
    {
        await using var attacker = await Attacker.ConnectAsync(_target, _keys);
        await attacker.SendAsync(new HelloFrame(Contact.Sign(_keys, "ws://127.0.0.1:9/overlay")) { Abilities = LinkAbilities.All });
        await attacker.SendAsync(new HelloFrame(new Contact(_keys.Id, Trap, sequence: 1)));
        await RefusedAsync();
    }

    /// <summary>Signed with the attacker's key, because the attacker lacks the right one.</summary>
    private Contact Resigned(Contact contact)
    {
        var record = Contact.Sign(_keys, contact.Address, contact.Mode, contact.Plans, contact.Sequence);
        var bytes = FrameCodec.Encode(new HelloFrame(record)).Head.ToArray();
        contact.Id.Write(bytes.AsSpan(bytes.AsSpan().IndexOf(_keys.Id.ToByteArray())));
        Assert.Equal(FrameError.None, FrameCodec.TryDecode(new EncodedFrame(bytes, default), bytes.Length, out var frame));
        return ((HelloFrame)frame!).Contact;
    }

    private async Task RefusedAsync()
    {
        await Poll.UntilAsync(
            async () => (await _target.Peer.InspectAsync()).FrameErrors.GetValueOrDefault(FrameError.Forged) == 1, "the frame is refused");
        await Poll.UntilAsync(
            async () => (await _target.Peer.InspectAsync()).Links.All(link => link.Id == _third.Peer.Id), "the link is closed");
    }
}
