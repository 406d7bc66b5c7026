namespace HyperToken.Tests.Shared;

/// <summary>Keeps the generated parts of the manual in step with the code.</summary>
internal static class GeneratedFile
{
    /// <summary>Fails unless the file has this content, and then prints the command that updates it.</summary>
    public static void Check(string path, string content)
    {
        var committed = Repository.PathOf(path);
        content = content.ReplaceLineEndings("\n").TrimEnd() + "\n";
        if (File.Exists(committed) && File.ReadAllText(committed).ReplaceLineEndings("\n") == content)
            return;

        var generated = Path.Combine(AppContext.BaseDirectory, Path.GetFileName(path));
        File.WriteAllText(generated, content);
        Assert.Fail($"{path} is outdated. Update it with: cp '{generated}' '{committed}'");
    }
}
