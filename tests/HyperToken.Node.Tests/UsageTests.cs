namespace HyperToken.Node.Tests;

public sealed class UsageTests
{
    [Theory]
    [InlineData("", "up")]
    [InlineData("sideways", "'sideways'")]
    [InlineData("--sideways", "'--sideways'")]
    [InlineData("up sideways", "'sideways'")]
    [InlineData("up --sideways", "'--sideways'")]
    [InlineData("up --peers", "--peers")]
    [InlineData("up --peers 0", "a whole number from 1 to 100000")]
    [InlineData("up --peers 100001", "a whole number from 1 to 100000")]
    [InlineData("up --peers many", "--peers is 'many'")]
    [InlineData("up --peers 3 --peers 4", "--peers")]
    [InlineData("up --join-rate 0", "--join-rate is '0'")]
    [InlineData("up --k 256", "a whole number from 1 to 255")]
    [InlineData("up --alpha 33", "a whole number from 1 to 32")]
    [InlineData("up --ttl 0", "a whole number from 1 to 255")]
    [InlineData("up --seed -1", "--seed is '-1'")]
    [InlineData("up --strategy mesh", "--strategy is 'mesh'; allowed: naive, kademlia, supernode, hybrid, auto")]
    [InlineData("up --supernode-preset fast", "--supernode-preset is 'fast'; allowed: standard, quick")]
    [InlineData("up --strategy sideways", "--strategy is 'sideways'; allowed: naive, kademlia, supernode, hybrid")]
    [InlineData("up --strategy 1", "--strategy is '1'")]
    [InlineData("up --links rope", "--links is 'rope'; allowed: direct, pipe")]
    [InlineData("up --links 1", "--links is '1'")]
    [InlineData("relay --log-level loud", "--log-level is 'loud'; allowed: debug, info, warning, error, off")]
    [InlineData("peer --listen nowhere", "--listen is 'nowhere'; allowed: an IP address and a port")]
    [InlineData("peer --listen 127.0.0.1", "--listen is '127.0.0.1'")]
    [InlineData("peer --join http://127.0.0.1:1", "--join is 'http://127.0.0.1:1'; allowed: ws://host:port/overlay")]
    [InlineData("relay --listen nowhere", "--listen is 'nowhere'; allowed: an IP address and a port")]
    [InlineData("relay --rate-limit many", "--rate-limit is 'many'; allowed: a whole number from 1 to 100000, or off")]
    [InlineData("peer --save-files files --save-limit much", "--save-limit is 'much'")]
    [InlineData("peer --save-limit 1GB", "--save-limit needs --save-files")]
    [InlineData("peer --listen 0.0.0.0:0", "(--secret-file), or hypertoken.open = on (--open)")]
    [InlineData("peer --listen 127.0.0.1:0 --advertise wss://peer.example", "(--secret-file), or hypertoken.open = on (--open)")]
    [InlineData("peer --pbm 0.0.0.0:9110", "--pbm 127.0.0.1:9110")]
    [InlineData("peer --advertise x", "--advertise is 'x'")]
    [InlineData("peer --strategy mesh", "--strategy is 'mesh'")]
    [InlineData("peer --listen 198.51.100.1:4100", "--listen 198.51.100.1:4100 cannot be used")]
    [InlineData("relay --listen 198.51.100.1:3000", "--listen 198.51.100.1:3000 cannot be used")]
    [InlineData("relay --certificate-key key.pem", "--certificate-key makes no sense without --certificate FILE")]
    [InlineData("peer --send-file no-such-file.mp4", "--send-file no-such-file.mp4 cannot be read")]
    [InlineData("peer --leaf", "--leaf needs --join ADDRESS")]
    [InlineData("peer --leaf --listen 127.0.0.1:4100 --join ws://127.0.0.1:1", "--leaf makes no sense with --listen")]
    [InlineData("peer --leaf --join ws://127.0.0.1:1 --claims claims.db", "--leaf makes no sense with --claims")]
    [InlineData("peer --leaf --join ws://127.0.0.1:1 --claims-in-memory", "--leaf makes no sense with --claims-in-memory")]
    [InlineData("claims --delete 5e6f7a8b", "--delete is '5e6f7a8b'; allowed: an author's full id")]
    [InlineData("claims --allow nobody", "--allow is 'nobody'; allowed: an author's full id")]
    [InlineData("peer --listen 127.0.0.1:0 --claims claims.db", "--claims needs --key FILE")]
    [InlineData("relay --listen 127.0.0.1:0 --claims claims.db", "--claims needs --key FILE")]
    [InlineData("up --claims no-such-folder/claims.db", "The file of claims ")]
    [InlineData("up --config no-such-file.conf", "--config no-such-file.conf cannot be read")]
    [InlineData("up --input no-such-file.txt", "--input no-such-file.txt cannot be read")]
    [InlineData("up --admin 9100", "--admin: '9100' is not an address to listen on; give one as 127.0.0.1:9100")]
    [InlineData("up --admin 0.0.0.0:9100", "a token is required there. Give one, or listen on 127.0.0.1. (--admin-token-file)")]
    [InlineData("up --admin 127.0.0.1:0 --admin-token-file no-such-file", "--admin-token-file no-such-file cannot be read")]
    [InlineData("up --admin-token-file token", "--admin-token-file makes no sense without --admin HOST:PORT")]
    [InlineData("claim coin17 --join 127.0.0.1:1", "'VALUE' missing")]
    [InlineData("claim coin17 Bob", "claim needs --join ADDRESS")]
    [InlineData(
        "claim coin17 Bob --join 127.0.0.1:1 --until soon", "--until is 'soon'; allowed: 2 minutes to 366 days from now, as in 30d")]
    [InlineData(
        "claim coin17 Bob --join 127.0.0.1:1 --key-file no-such-folder/key",
        "The key file no-such-folder/key cannot be used: its folder does not exist.")]
    [InlineData("claim coin17 Bob --join 127.0.0.1:1 --key-file .", "The key file . cannot be used: it is a folder.")]
    [InlineData("find coin17", "find needs --join ADDRESS")]
    [InlineData("find coin17 --join http://127.0.0.1:1", "--join is 'http://127.0.0.1:1'; allowed: ")]
    [InlineData("health", "health needs the ADDRESS:PORT where the peer or relay listens")]
    [InlineData("health 3000", "ADDRESS:PORT is '3000'")]
    [InlineData("inspect", "URL")]
    [InlineData("inspect ws://127.0.0.1:9100 peer", "name the address that the process was given with --admin, as in 127.0.0.1:9100")]
    [InlineData("inspect http:// peer", "URL is 'http://'")]
    [InlineData("inspect 127.0.0.1:99999 peer", "URL is '127.0.0.1:99999'")]
    [InlineData("inspect 127.0.0.1:9100 lookup", "lookup needs the ID of a peer")]
    [InlineData("inspect 127.0.0.1:9100 lookup abc", "ID is 'abc'; an id has 64 hexadecimal digits")]
    [InlineData("inspect 127.0.0.1:9100 peer 3 4", "'4' is not an option or argument here; see 'hypertoken inspect --help'")]
    [InlineData("inspect 127.0.0.1:9100 peer --watch 0", "--watch is '0'; allowed: a whole number from 1 to 86400")]
    [InlineData("inspect 127.0.0.1:9100 peer --token grün", "the token of --token has invalid characters")]
    public async Task Wrong_usage_should_cost_exit_code_2_and_one_line_that_says_what_is_wrong_and_how_to_fix_it(
        string arguments, string said)
    {
        var (exitCode, output, error) = await RunAsync(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal(2, exitCode);
        Assert.Empty(output);
        var line = Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.StartsWith("hypertoken: ", line);
        Assert.Contains(said, line);
    }

    [Theory]
    [InlineData("hypertoken.kademlia.k = 900", "hypertoken.kademlia.k is '900'; allowed: a whole number from 1 to 255")]
    [InlineData("hypertoken.strategy = mesh", "hypertoken.strategy is 'mesh'; allowed: naive, kademlia, supernode, hybrid, auto")]
    [InlineData("hypertoken.supernode.max-leaves = 0", "hypertoken.supernode.max-leaves is '0'; allowed: a whole number from 1 to 10000")]
    [InlineData("hypertoken.links = rope", "hypertoken.links is 'rope'; allowed: direct, pipe")]
    [InlineData("hypertoken.links.encryption = required", "or write hypertoken.link.encryption")]
    [InlineData("hypertoken.link.encryption = yes", "allowed: on, required, off")]
    [InlineData("hypertoken.link.cluster-port = on", "allowed: off, or a whole number from 0 to 65535")]
    [InlineData("hypertoken.link.queue-frames = 1", "hypertoken.link.queue-frames is '1'; allowed: a whole number from 2 to 1000000")]
    [InlineData("hypertoken.publish.max-waiting = -1", "hypertoken.publish.max-waiting is '-1'")]
    [InlineData("akka.loglevel = LOUD", "akka.loglevel is 'LOUD'; allowed: OFF, ERROR, WARNING, INFO, DEBUG")]
    [InlineData("{\"hypertoken\": {\"kademlia\": {\"k\": 900}}}", "hypertoken.kademlia.k is '900'; allowed: a whole number from 1 to 255")]
    [InlineData("hypertoken.route.timeout = soon", "hypertoken.route.timeout is 'soon'")]
    public async Task A_wrong_setting_in_a_file_should_be_refused_by_its_path(string hocon, string said)
    {
        using var file = new TemporaryFile(hocon);

        var (exitCode, output, error) = await RunAsync("up", "--config", file.Path);

        Assert.Equal(2, exitCode);
        Assert.Empty(output);
        Assert.Contains(said, Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    [Fact]
    public async Task A_file_that_is_no_hocon_should_be_refused_in_one_line()
    {
        using var file = new TemporaryFile("hypertoken { kademlia { k = 7 }, }");

        var (exitCode, _, error) = await RunAsync("up", "--config", file.Path);

        Assert.Equal(2, exitCode);
        Assert.Contains("is not HOCON", Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    [Fact]
    public async Task Version_should_name_the_engine()
    {
        var (exitCode, output, _) = await RunAsync("--version");

        Assert.Equal(0, exitCode);
        Assert.Matches(@"^hypertoken \d+\.\d+\.\d+\S* \(engine Akka\.NET \d+\.\d+\.\d+\S*\)\r?\n$", output);
    }

    [Theory]
    [InlineData("--peers")]
    [InlineData("--strategy")]
    [InlineData("--supernode-preset")]
    [InlineData("--links")]
    [InlineData("--join-rate")]
    [InlineData("--k")]
    [InlineData("--alpha")]
    [InlineData("--ttl")]
    [InlineData("--seed")]
    [InlineData("--config")]
    [InlineData("--input")]
    [InlineData("--json")]
    [InlineData("--log-level <LEVEL>")]
    [InlineData("/peers")]
    [InlineData("/table PEER")]
    [InlineData("/links PEER")]
    [InlineData("/lookup ID|random N")]
    [InlineData("/send PEER TEXT")]
    [InlineData("/claim KEY TEXT")]
    [InlineData("/find KEY")]
    [InlineData("/roles [PEER]")]
    [InlineData("/kill [supernodes|leaves] N% [now]")]
    [InlineData("/spawn N")]
    [InlineData("/maintain")]
    [InlineData("/stats")]
    [InlineData("/quit")]
    [InlineData("--admin <HOST:PORT>")]
    [InlineData("--admin-token-file <FILE>")]
    [InlineData("Exit code:")]
    [InlineData("Examples:")]
    public async Task Help_should_teach_every_option_command_and_exit_code(string taught)
    {
        var (exitCode, output, _) = await RunAsync("up", "--help");

        Assert.Equal(0, exitCode);
        Assert.Contains(taught, output);
    }

    [Theory]
    [InlineData("inspect <URL> [<QUERY> [<ARGUMENT>]]")]
    [InlineData("--json")]
    [InlineData("--token <TOKEN>")]
    [InlineData("HYPERTOKEN_ADMIN_TOKEN")]
    [InlineData("--watch <N>")]
    [InlineData("  peer ")]
    [InlineData("  table ")]
    [InlineData("  links ")]
    [InlineData("  roles ")]
    [InlineData("  stats ")]
    [InlineData("  lookup ID ")]
    [InlineData("Exit code:")]
    [InlineData("Examples:")]
    public async Task Help_of_inspect_should_teach_its_queries_options_and_exit_codes(string taught)
    {
        var (exitCode, output, _) = await RunAsync("inspect", "--help");

        Assert.Equal(0, exitCode);
        Assert.Contains(taught, output);
    }

    [Theory]
    [InlineData("")]
    [InlineData("up")]
    [InlineData("peer")]
    [InlineData("relay")]
    [InlineData("claim")]
    [InlineData("claims")]
    [InlineData("find")]
    [InlineData("inspect")]
    [InlineData("log")]
    [InlineData("ban")]
    [InlineData("health")]
    [InlineData("simulate")]
    public async Task Help_should_fit_a_terminal_of_80_columns_unless_a_word_does_not(string verb)
    {
        var (exitCode, output, _) = await RunAsync([.. verb.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);

        Assert.Equal(0, exitCode);
        Assert.All(output.Split('\n').Where(line => line.Length > 80), line => Assert.DoesNotContain(' ', line.Trim()));
    }

    [Fact]
    public async Task Help_should_be_given_even_when_the_rest_is_wrong()
    {
        var (exitCode, output, error) = await RunAsync("up", "--peers", "0", "--help");

        Assert.Equal(0, exitCode);
        Assert.Contains("--peers", output);
        Assert.Empty(error);
    }

    private static async Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments)
    {
        using var output = new CapturedText();
        using var error = new CapturedText();
        var exitCode = await HyperTokenCommandLine.RunAsync(arguments, output, error);
        return (exitCode, output.ToString(), error.ToString());
    }
}
