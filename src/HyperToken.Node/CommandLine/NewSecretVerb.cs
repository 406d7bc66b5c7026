using System.CommandLine;
using System.CommandLine.Help;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Storage;

namespace HyperToken.Node.CommandLine;

/// <summary>The verb <c>new-secret</c>. No one-line recipe for a secret works in all shells.</summary>
internal static class NewSecretVerb
{
    private const int HexDigits = 64;

    private const string Help = """
        On Linux and macOS, only its owner can read the file. An existing file is never overwritten.

        Exit code:
          0  the file is written
          2  the file exists or cannot be written; one line on standard error says why

        Examples:
          hypertoken new-secret secret
        """;

    public static Command Create()
    {
        var file = new Argument<string>("FILE") { Description = "The file to create" };
        var command = new Command("new-secret", "Writes a random secret or token into a new file.") { file };
        command.SetAction(parsed => Write(parsed.GetRequiredValue(file)));
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static void Write(string path)
    {
        if (Path.Exists(path))
            throw new UsageException($"{path} exists already. Name a new file.");

        try
        {
            var secret = RandomNumberGenerator.GetHexString(HexDigits, lowercase: true);
            AtomicFile.Write(path, Encoding.ASCII.GetBytes($"{secret}\n"), isPrivate: true, overwrite: false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{path} cannot be written: {failure.Message} Name a file in a folder that you may write to.");
        }
    }
}
