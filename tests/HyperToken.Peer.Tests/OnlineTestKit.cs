using Akka.TestKit.Xunit2;

namespace HyperToken.Online.Tests;

/// <summary>Peers with their default settings that connect over loopback, and a folder for their files.</summary>
public abstract class OnlineTestKit(string hocon = "")
    : TestKit($"akka {{ loglevel = ERROR, logger-startup-timeout = 60 s, test.single-expect-default = 30 s }}\n{hocon}")
{
    protected const string AnyPort = "127.0.0.1:0";

    protected DirectoryInfo Files { get; } = Directory.CreateTempSubdirectory();

    protected Task<HyperTokenPeer> ConnectAsync(ConnectOptions options) => Sys.HyperToken().ConnectAsync(options).WaitAsync(Poll.Timeout);

    protected Task<HyperTokenPeer> StartServerAsync() => ConnectAsync(new() { Listen = AnyPort });

    protected Task<HyperTokenPeer> StartLaptopAsync(HyperTokenPeer server) => ConnectAsync(new() { Join = [server.Contact.Address] });

    protected string Folder(string name) => Path.Join(Files.FullName, name);

    protected override void AfterAll()
    {
        base.AfterAll();
        Shutdown();
        Files.Delete(recursive: true);
    }
}
