using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.SignalR.Tests;

public sealed class SetupTests
{
    [Fact]
    public void A_hub_without_a_node_should_name_the_missing_calls()
    {
        using var services = new ServiceCollection().AddLogging().AddSignalR().AddHyperToken().Services.BuildServiceProvider();

        var failure = Assert.Throws<InvalidOperationException>(services.GetRequiredService<IHubContext<TestHub>>);
        Assert.Contains("call AddAkka and AddHyperToken", failure.Message);
    }
}
