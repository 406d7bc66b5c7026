namespace HyperToken.EndToEnd.Tests;

/// <summary>The options with which relays of today and of the latest release form one network with a secret.</summary>
internal static class ClosedNetwork
{
    /// <param name="folder">A folder of the test, for the secret's file.</param>
    public static string[] RelayOptions(string folder)
    {
        var file = Path.Combine(folder, "network.secret");
        if (!File.Exists(file))
            File.WriteAllText(file, "the-secret-of-a-test-network\n");

        return ["--secret-file", file, "--access", "strict"];
    }
}
