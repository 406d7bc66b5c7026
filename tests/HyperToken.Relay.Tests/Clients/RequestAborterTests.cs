using HyperToken.Relay.Clients;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace HyperToken.Relay.Tests.Clients;

public sealed class RequestAborterTests
{
    /// <summary>Such a failure once crashed a relay, which disconnected all of its clients.</summary>
    [Fact]
    public async Task Aborting_a_request_that_ends_at_the_same_moment_should_not_fail()
    {
        using var both = new Barrier(2);
        for (var i = 0; i < 10_000; i++)
        {
            var context = new DefaultHttpContext();
            context.Features.Set<IHttpRequestLifetimeFeature>(new HttpRequestLifetimeFeature());
            var abort = new RequestAborter(context);
            var aborting = Task.Run(() =>
            {
                both.SignalAndWait();
                abort.Abort();
            });
            both.SignalAndWait();
            abort.OnRequestEnding();
            context.Uninitialize();
            await aborting;
        }
    }

    [Fact]
    public void A_request_should_be_aborted_until_it_has_ended()
    {
        var request = new CountedRequest();
        var context = new DefaultHttpContext();
        context.Features.Set<IHttpRequestLifetimeFeature>(request);
        var abort = new RequestAborter(context);
        abort.Abort();
        Assert.Equal(1, request.Aborts);

        abort.OnRequestEnding();
        abort.Abort();
        Assert.Equal(1, request.Aborts);
    }

    private sealed class CountedRequest : IHttpRequestLifetimeFeature
    {
        public int Aborts { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => Aborts++;
    }
}
