using System.Security.Cryptography;

namespace HyperToken.Online.Tests;

/// <summary>Channels over real sockets.</summary>
public sealed class ChannelTests : OnlineTestKit
{
    [Fact]
    public async Task Large_messages_in_several_channels_should_share_the_links_of_a_carrier_and_all_arrive()
    {
        await using var server = await StartServerAsync();
        await using var ann = await StartLaptopAsync(server);
        await using var ben = await StartLaptopAsync(server);

        var checks = Enumerable.Range(0, 4).Select(async number =>
        {
            var sender = await ann.JoinChannelAsync($"table {number}");
            var reader = await ben.JoinChannelAsync($"table {number}");
            var file = RandomNumberGenerator.GetBytes(3_000_000);
            await sender.BroadcastAsync("file", file);

            var received = await reader.ReadAsync<byte[]>("file").FirstAsync();
            Assert.True(file.SequenceEqual(received.Message));
        });

        await Task.WhenAll(checks).WaitAsync(Poll.Timeout);
    }
}
