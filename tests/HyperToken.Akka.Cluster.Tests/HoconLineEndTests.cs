using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Clustering.Tests;

public sealed class HoconLineEndTests
{
    [Theory]
    [InlineData("# Seeds\rlast = 1\r", true)]
    [InlineData("first = 1\r// Seeds\rlast = 1\r", true)]
    [InlineData("# Seeds\r\nlast = 1\r\n", false)]
    [InlineData("# Seeds\nlast = 1\n", false)]
    public void A_host_should_name_a_file_that_Akka_misreads(string hocon, bool isMisread)
    {
        Assert.Equal(isMisread, !ConfigurationFactory.ParseString($"before = 1\n{hocon}").HasPath("last"));
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            var (path, log) = (Path.Combine(folder.FullName, "cluster.conf"), new Lines());
            File.WriteAllText(path, hocon);
            var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = folder.FullName });
            builder.Services.AddSingleton<ILogger<ClusterPeer>>(log)
                .AddAkka("shop", akka => akka.AddHoconFile(path, HoconAddMode.Prepend)).AddHyperToken();
            using var host = builder.Build();

            host.Services.GetRequiredService<AkkaConfigurationBuilder>();

            Assert.Equal(isMisread, log.Exists(line => line.Contains(path, StringComparison.Ordinal)));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private sealed class Lines : List<string>, ILogger<ClusterPeer>
    {
        void ILogger.Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
            Add(formatter(state, exception));

        bool ILogger.IsEnabled(LogLevel logLevel) => true;

        IDisposable? ILogger.BeginScope<T>(T state) => null;
    }
}
