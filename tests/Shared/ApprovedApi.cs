using System.Reflection;
using PublicApiGenerator;

namespace HyperToken.Tests.Shared;

/// <summary>Compares the public API of an assembly with its listing, the test project's <c>PublicApi.(assembly).txt</c>.</summary>
internal static class ApprovedApi
{
    private static readonly ApiGeneratorOptions Options = new()
    {
        IncludeAssemblyAttributes = false,
        ExcludeAttributes = ["System.ComponentModel.EditorBrowsableAttribute"],
    };

    /// <summary>Fails if the API differs, and writes the actual listing next to the approved one.</summary>
    public static void Check(Assembly assembly) => Check(assembly.GetName().Name!, assembly.GeneratePublicApi(Options));

    /// <summary>Checks the API of a package whose types are compiled into the tests.</summary>
    public static void Check(string package, params Type[] types) => Check(package, types.GeneratePublicApi(Options));

    private static void Check(string package, string surface)
    {
        var name = $"PublicApi.{package}.txt";
        var approvedFile = Path.Combine(AppContext.BaseDirectory, name);
        var receivedFile = Path.ChangeExtension(approvedFile, ".received.txt");

        var approved = Lines(File.ReadAllText(approvedFile));
        var found = Lines(surface);
        File.Delete(receivedFile);
        if (approved.SequenceEqual(found))
            return;

        File.WriteAllLines(receivedFile, found);
        var changes = approved.Except(found)
            .Select(line => $"- {line.Trim()}")
            .Concat(found.Except(approved).Select(line => $"+ {line.Trim()}"));
        Assert.Fail($"""
            {string.Join('\n', changes)}
            The public API differs from the approved one. If the change is intended:
            cp '{receivedFile}' '{Path.Combine(ProjectFolder(), name)}'
            """);
    }

    private static string[] Lines(string text) => text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');

    /// <summary>The nearest folder above the build's output that has a project file.</summary>
    private static string ProjectFolder()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (folder.EnumerateFiles("*.csproj").Any())
                return folder.FullName;
        }

        return ".";
    }
}
