using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>nginx or HAProxy with its example from <c>docker/</c>, at other ports.</summary>
internal sealed partial class LoadBalancer : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly int _port;
    private readonly Process _process;

    /// <param name="program">Which of the two.</param>
    /// <param name="port">Its port. The relays have the next ones.</param>
    public LoadBalancer(string program, int port)
        : this(machine: [], program, port, ExampleOf(program))
    {
    }

    private LoadBalancer(string[] machine, string program, int port, string example)
    {
        _port = port;
        var settings = ExamplePort().Replace(
            example,
            match => (port + int.Parse(match.ValueSpan, CultureInfo.InvariantCulture) - 3000).ToString(CultureInfo.InvariantCulture));
        var file = Path.Combine(_folder, "settings");
        File.WriteAllText(file, program == "nginx"
            ? $"daemon off; error_log stderr; pid {_folder}/pid; events {{}} http {{ access_log off; {settings} }}"
            : settings);
        string[] command = [.. machine, program, .. program == "nginx" ? (string[])["-c", file] : ["-db", "-f", file]];
        _process = Process.Start(command[0], command[1..]);
    }

    /// <summary>Starts nginx in front of one peer, which listens at the next port.</summary>
    public static LoadBalancer BeforePeer(int port) => BeforePeer(machine: [], host: "127.0.0.1", peerHost: "127.0.0.1", port);

    /// <summary>Starts nginx on a machine, in front of one peer, which listens at the next port of its own host.</summary>
    public static LoadBalancer BeforePeer(string[] machine, string host, string peerHost, int port) => new(machine, "nginx", port, $$"""
        server {
            listen {{host}}:3000;
            location / {
                proxy_pass http://{{peerHost}}:3001;
                proxy_http_version 1.1;
                proxy_set_header Upgrade $http_upgrade;
                proxy_set_header Connection upgrade;
            }
        }
        """);

    /// <summary>Waits until it accepts connections.</summary>
    public Task ReadyAsync() => Poll.UntilAsync(
        async () =>
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync("127.0.0.1", _port);
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        },
        () => _process.HasExited ? $"the load balancer has ended with {_process.ExitCode}" : "the load balancer does not listen");

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string ExampleOf(string program) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.conf"));

    [GeneratedRegex(@"(?<=:|listen )300\d")]
    private static partial Regex ExamplePort();
}

/// <summary>A test of a load balancer. It is skipped where that is not installed.</summary>
public sealed class LoadBalancerFactAttribute : FactAttribute
{
    /// <param name="program">The one that the test needs.</param>
    public LoadBalancerFactAttribute(string program)
    {
        string[] folders = [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator), "/usr/sbin"];
        if (!folders.Any(folder => File.Exists(Path.Combine(folder, program))))
            Skip = $"{program} is not installed";
    }
}
