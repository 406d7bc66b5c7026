namespace HyperToken.EndToEnd.Tests;

/// <summary>Commands of several accounts at an admin endpoint on loopback that has no configured token.</summary>
public sealed class AdminAccountTests : IAsyncLifetime
{
    private const int ServiceAccount = 61_001;
    private const int OtherAccount = 61_002;

    /// <summary>As in a read-only container, or under systemd's DynamicUser: the process has no folder in common with a command.</summary>
    private static readonly string[] WithoutWritableFolder =
    [
        "unshare", "--mount", "sh", "-c", """mount -o remount,bind,ro / && exec "$@" """, "sh",
        "env", "HOME=/nonexistent", "TMPDIR=/nonexistent", "XDG_RUNTIME_DIR=/nonexistent",
    ];

    private readonly HostedOrders _orders = new();

    [MachinesFact]
    public async Task Another_account_should_not_purge_the_orders_of_a_service()
    {
        _orders.TopicOptions = "min-copies = 1";
        var nodes = _orders.Add("a", hasFiles: true);
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await _orders.HoldBillingAsync(nodes[0]);
        await _orders.OrderAsync(nodes, each: 200);

        var purge = await RunAsAsync(OtherAccount, "subscriptions", _orders.AdminOf(nodes[0]), "purge", "orders");

        Assert.Equal(1, purge.ExitCode);
        Assert.Contains("as the account that runs the process, or as root", purge.Error);
        await _orders.BillAllAsync(nodes);
    }

    [MachinesFact]
    public async Task A_relay_without_a_writable_folder_should_obey_its_own_account_and_root_and_show_others_only_its_status()
    {
        using var relay = NodeProcess.StartOn(
            [.. WithoutWritableFolder, .. As(ServiceAccount)], "relay", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0");
        var admin = (await relay.ReadyAsync()).GetProperty("admin").GetString()!;

        Assert.Equal(1, (await RunAsAsync(OtherAccount, "reload", admin)).ExitCode);
        Assert.Equal(1, (await RunAsAsync(OtherAccount, "status", admin, "--clients")).ExitCode);
        Assert.Equal(1, (await RunAsAsync(OtherAccount, "admin-token", admin)).ExitCode);
        Assert.Equal(0, (await RunAsAsync(OtherAccount, "status", admin)).ExitCode);
        Assert.Equal(0, (await RunAsAsync(ServiceAccount, "reload", admin)).ExitCode);
        await CommandProcess.SucceedAsync("reload", admin);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _orders.DisposeAsync().AsTask();

    /// <summary>The capability lets the account read the program, which may be in a private folder.</summary>
    private static string[] As(int account) =>
    [
        "setpriv", $"--reuid={account}", $"--regid={account}", "--clear-groups",
        "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search",
    ];

    private static async Task<CommandProcess.Result> RunAsAsync(int account, params string[] arguments)
    {
        using var command = new CommandProcess(As(account), arguments);
        return await command.EndAsync();
    }
}
