using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests.Manual;

/// <summary>A limit in the page is a link to its source file, with the constant as its title.</summary>
public sealed partial class LimitsPageTests
{
    [Fact]
    public void Each_documented_limit_should_equal_its_constant()
    {
        var limits = Limit().Matches(File.ReadAllText(Repository.PathOf("docs/reference/limits.md")));

        Assert.NotEmpty(limits);
        Assert.All(limits, limit => Assert.Equal(Parse(limit.Groups["value"].Value), ConstantOf(limit.Groups)));
    }

    private static object Parse(string text)
    {
        var number = double.Parse(text.Split(' ')[0], CultureInfo.InvariantCulture);
        return text.Split(' ') switch
        {
            [_] => number,
            [_, "KiB"] => number * (1 << 10),
            [_, "MiB"] => number * (1 << 20),
            [_, "s"] => TimeSpan.FromSeconds(number),
            [_, "ms"] => TimeSpan.FromMilliseconds(number),
            _ => throw new FormatException($"'{text}' has an unknown unit."),
        };
    }

    private static object ConstantOf(GroupCollection link)
    {
        const BindingFlags AnyStatic = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        var project = link["project"].Value;
        var field = Assert.Single(Assembly.Load(project == "HyperToken.Node" ? "hypertoken" : project).GetTypes()
            .Where(type => type.Name.Split('`')[0] == link["type"].Value)
            .Select(type => type.GetField(link["field"].Value, AnyStatic))
            .OfType<FieldInfo>());
        var value = field.IsLiteral ? field.GetRawConstantValue() : field.GetValue(null);
        return value is TimeSpan ? value : Convert.ToDouble(value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex("""\[(?<value>[^\]]+)\]\(\.\./\.\./src/(?<project>[^/]+)\S+ "(?<type>\w+)\.(?<field>\w+)"\)""")]
    private static partial Regex Limit();
}
