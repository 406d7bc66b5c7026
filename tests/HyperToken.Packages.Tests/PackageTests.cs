using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace HyperToken.Packages.Tests;

[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed class PackageTests(PackedFolder folder)
{
    /// <summary>Versions that this repository pins for itself bind no application.</summary>
    [Fact]
    public void Libraries_should_depend_on_what_their_projects_name_and_on_nothing_else()
    {
        foreach (var library in folder.Libraries)
        {
            var project = XDocument.Load(Path.Combine(Repository.Root, "src", library, $"{library}.csproj"));
            var named = project.Descendants("PackageReference")
                .Where(reference => reference.Attribute("PrivateAssets") is null).Select(Included)
                .Concat(project.Descendants("ProjectReference").Select(Included).Select(path => Path.GetFileNameWithoutExtension(path)));

            using var package = ZipFile.OpenRead(folder.PackageOf(library));
            using var manifest = package.GetEntry($"{library}.nuspec")!.Open();
            var dependencies = XDocument.Load(manifest).Descendants()
                .Where(element => element.Name.LocalName == "dependency")
                .Select(element => element.Attribute("id")!.Value);
            Assert.Equal(named.Order(StringComparer.Ordinal), dependencies.Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public void Libraries_should_contain_their_debug_symbols() => Assert.All(folder.Libraries, library =>
    {
        using var package = ZipFile.OpenRead(folder.PackageOf(library));
        var file = folder.PathOf($"{library}.dll");
        package.GetEntry($"lib/net11.0/{library}.dll")!.ExtractToFile(file);
        using var assembly = new PEReader(File.OpenRead(file));
        Assert.Contains(assembly.ReadDebugDirectory(), entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
    });

    private static string Included(XElement reference) => reference.Attribute("Include")!.Value;
}
