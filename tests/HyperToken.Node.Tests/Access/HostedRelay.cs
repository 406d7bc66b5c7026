using System.Collections.Concurrent;
using System.Net;
using System.Security.Claims;
using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering;
using HyperToken.Relay;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;

namespace HyperToken.Node.Tests.Access;

/// <summary>The ways to host a relay.</summary>
public enum Host
{
    Command,
    CommandWithAuthority,
    Server,
    Route,
    Middleware,
    MiddlewareInClosedCluster,
}

/// <summary>How a relay checks its clients.</summary>
public enum Check
{
    None,
    SharedToken,
    Users,
}

/// <summary>A relay, set up as the docs say. All but the access check stands in its configuration.</summary>
internal sealed class HostedRelay(Issuer issuer) : IAsyncDisposable
{
    public const string SharedToken = "a-token-that-all-clients-share";
    public const string Open = "hypertoken.open = on";
    public const string Secret = "hypertoken.network-secret = the-secret-of-our-own-peers";

    private const string InCluster = "akka { actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }";

    private readonly Stack<object> _resources = [];

    public string Address { get; private set; } = "";

    /// <summary>The relay's process, if the command hosts it.</summary>
    public RunningNode Node { get; private set; } = null!;

    /// <summary>The relay's peer, unless the command hosts it.</summary>
    public HyperTokenPeer Peer { get; private set; } = null!;

    /// <summary>The query strings that an application would log.</summary>
    public ConcurrentQueue<string> RequestLog { get; } = new();

    public async Task<HostedRelay> StartAsync(Host host, Check check, string config, params string[] options)
    {
        config = $$"""
            akka { loglevel = WARNING, stdout-loglevel = OFF }
            hypertoken { strategy = hybrid, supernode.permanent = on, broadcast.linger = 100 ms }
            hypertoken.relay.client-token = "{{(check == Check.SharedToken ? SharedToken : "")}}"
            {{LongTimeouts.Sockets}}
            {{config}}
            """;
        Address = await (host switch
        {
            Host.Command or Host.CommandWithAuthority => StartCommandAsync(host, check, config, options),
            Host.Server => StartServerAsync(check, config),
            _ => StartApplicationAsync(host, check, config),
        });
        return this;
    }

    public async Task JoinAsync(HostedRelay other) => await Peer.JoinAsync(await Peer.IntroduceAsync($"{other.Address}/overlay"));

    /// <summary>Returns why the relay refuses a token.</summary>
    public async Task<string> CauseAsync(string token)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.GetAsync($"{Address.Replace("ws:", "http:")}/relay?{Visitor.Page}&token={token}");
        return await response.Content.ReadAsStringAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var resource in _resources)
        {
            if (resource is ActorSystem system)
                await system.Terminate();
            else if (resource is IAsyncDisposable disposable)
                await disposable.DisposeAsync();
            else
                ((IDisposable)resource).Dispose();
        }
    }

    private static RoomAccess Decide(RoomAccessRequest request, IEnumerable<Claim> claims)
    {
        bool May(string right) => claims.Any(claim => claim.Type == right && (claim.Value == "*" || request.Is(claim.Value)));
        return new RoomAccess { MayEnter = May("rooms"), MayPublish = May("publish"), MayWrite = May("write") };
    }

    private static ValueTask<RoomAccess> Authorize(RoomAccessRequest request) => new(Decide(request, request.User.Claims));

    private async Task<string> StartCommandAsync(Host host, Check check, string config, string[] options)
    {
        string[] jwt = check != Check.Users ? []
            : host == Host.CommandWithAuthority ? ["--jwt-authority", issuer.Address]
            : ["--jwt-key-file", Own(new TemporaryFile(issuer.Key.Rsa.ExportSubjectPublicKeyInfoPem())).Path];
        if (check == Check.Users)
            jwt = [.. jwt, "--jwt-audience", Issuer.Audience];

        Node = Own(await RunningNode.StartAsync(["relay", "--config", Own(new TemporaryFile(config)).Path, .. jwt, .. options]));
        return Node.Ready.GetProperty("clients").GetString()!;
    }

    private async Task<string> StartServerAsync(Check check, string config)
    {
        var system = Own(ActorSystem.Create("server", config));
        var server = Own(await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0)));
        await StartPeerAsync(system, $"ws://{server.Endpoint}");
        await server.ServeAsync(Peer, check == Check.Users ? new ClientSettings { Authorize = ValidateAndDecideAsync } : null);
        return $"ws://{server.Endpoint}";

        async ValueTask<RoomAccess> ValidateAndDecideAsync(RoomAccessRequest request) =>
            await new JsonWebTokenHandler().ValidateTokenAsync(request.Http.Request.Query["token"], issuer.Rules) is { IsValid: true } token
                ? Decide(request, token.ClaimsIdentity.Claims)
                : RoomAccess.None;
    }

    private async Task<string> StartApplicationAsync(Host host, Check check, string config)
    {
        var address = $"127.0.0.1:{Ports.Free()}";
        var system = Own(ActorSystem.Create("application", host == Host.MiddlewareInClosedCluster ? $"{config}\n{InCluster}" : config));
        await (host == Host.MiddlewareInClosedCluster ? StartMemberAsync(system) : StartPeerAsync(system, $"ws://{address}"));

        var builder = Issuer.WebServer();
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        builder.Services.AddSingleton(system).AddAuthorization().AddAuthentication().AddJwtBearer(jwt =>
        {
            jwt.TokenValidationParameters = issuer.Rules;
            jwt.Events = new() { OnMessageReceived = context => Task.FromResult(context.Token = context.Request.Query["token"]) };
        });
        var application = Own(builder.Build());
        application.Urls.Add($"http://{address}");
        application.Use((http, next) =>
        {
            RequestLog.Enqueue($"{http.Request.QueryString}");
            return next(http);
        });
        if (host == Host.Route)
        {
            application.UseWebSockets();
            application.MapHyperTokenOverlay(Peer);
            var relay = await ClientRelay.StartAsync(Peer, check == Check.Users ? new() { Authorize = Authorize } : null);
            application.MapHyperTokenRelay("/relay", relay).RequireAuthorization(policy => policy.RequireAssertion(context =>
                check != Check.Users || (context.User.Identity!.IsAuthenticated && context.User.FindFirst("locked") is null)));
        }
        else if (check == Check.Users)
        {
            application.UseHyperTokenRelay("/relay", Authorize);
        }
        else
        {
            application.UseHyperTokenRelay("/relay", new ClientSettings { MaxClients = 500 });
        }

        await application.StartAsync();
        return $"ws://{address}";
    }

    private async Task StartPeerAsync(ActorSystem system, string address)
    {
        Peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"{address}/overlay" });
        await Peer.JoinAsync();
    }

    private async Task StartMemberAsync(ActorSystem system)
    {
        var cluster = Cluster.Get(system);
        await cluster.JoinAsync(cluster.SelfAddress);
        var member = await ClusterPeer.StartAsync(system);
        await member.Tried;
        Peer = member.Peer;
    }

    private T Own<T>(T resource)
        where T : class
    {
        _resources.Push(resource);
        return resource;
    }
}
