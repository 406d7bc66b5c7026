using System.Reflection;
using Akka.Configuration;

namespace HyperToken.Serializers;

/// <summary>The settings under <c>hypertoken.hyperion</c>.</summary>
/// <param name="Types">The types listed in <c>types</c>, and the data types of the listed <c>assemblies</c>.</param>
/// <param name="IsWriteEnabled">Whether this node serializes these types with Hyperion. It can always deserialize them.</param>
internal sealed record HyperionSettings(IReadOnlyList<Type> Types, bool IsWriteEnabled)
{
    public const string TypesPath = $"{Section}.types";
    public const string AssembliesPath = $"{Section}.assemblies";
    private const string Section = "hypertoken.hyperion";

    public static HyperionSettings Read(Config config)
    {
        if (config.GetConfig(Section)?.AsEnumerable().FirstOrDefault(setting => setting.Key is not ("assemblies" or "types" or "write")).Key
            is { } unknown)
            throw new ConfigurationException($"{Section}.{unknown} is not a setting; allowed: assemblies, types, write.");

        Type[] types =
        [
            .. Load(config, TypesPath, name => [CheckMarker(Type.GetType(name, throwOnError: true)!)]),
            .. Load(config, AssembliesPath, name => AllowList.DataTypesOf(Assembly.Load(name))),
        ];
        return types.Length > 0
            ? new HyperionSettings(types, config.GetBoolean($"{Section}.write", true))
            : throw new ConfigurationException($"Name your messages in {TypesPath} or {AssembliesPath}.");
    }

    public static IList<string> ReadNames(Config config, string path) =>
        !config.HasPath(path) ? [] : config.GetValue(path).IsString() ? [config.GetString(path)] : config.GetStringList(path);

    public static Type CheckMarker(Type type) =>
        AllowList.IsData(type)
            ? type
            : throw new ArgumentException($"{type} cannot mark messages. Name an interface or a record of your own.");

    private static IEnumerable<Type> Load(Config config, string path, Func<string, IEnumerable<Type>> load) =>
        ReadNames(config, path).SelectMany(name =>
        {
            try
            {
                return load(name);
            }
            catch (Exception failure) when (failure is TypeLoadException or IOException or ArgumentException)
            {
                throw new ConfigurationException($"""{path} names '{name}': {failure.Message} Write a list as ["A", "B"].""", failure);
            }
        });
}
