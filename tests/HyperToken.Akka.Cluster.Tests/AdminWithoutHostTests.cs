using HyperToken.Inspection;
using HyperToken.Relay.Admin;

namespace HyperToken.Clustering.Tests;

public sealed class AdminWithoutHostTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_call_should_open_the_whole_endpoint(bool passesOwnQuery)
    {
        await using var node = await ClusterNode.StartAsync();
        IInspectionQuery[] own = passesOwnQuery ? [new NetworkQuery(node.Peer.Status)] : [];
        await using var admin = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0", token: null), node.Peer.Peer, own);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = admin.Address };

        Assert.Contains($"{node.Peer.Peer.Id}", await http.GetStringAsync("admin/network"));
        Assert.Contains($"{node.Address}", await http.GetStringAsync("admin/cluster"));
    }
}
