using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;

namespace HyperToken.Serialization;

/// <summary>
/// Finds the types with a <see cref="StableNameAttribute"/> in this process. It scans assemblies, because the JSON serializer has no list
/// of types, and a message may be the first use of its type.
/// </summary>
internal static class StableNameSearch
{
    private static readonly ConditionalWeakTable<Assembly, Type[]> Searched = [];
    private static readonly Lock Searching = new();
    private static Found? _found;
    private static int _assemblyLoads;

    static StableNameSearch() => AppDomain.CurrentDomain.AssemblyLoad += static (_, _) => Interlocked.Increment(ref _assemblyLoads);

    /// <summary>The names in the application's assemblies, loaded or not, and in the plug-ins that are loaded by now.</summary>
    public static StableNames Names =>
        Volatile.Read(ref _found) is { } found && found.AssemblyLoads == _assemblyLoads ? found.Names : Search();

    /// <summary>Loads those of the files that may use the attribute, judging by their metadata.</summary>
    public static void LoadAssembliesWithAttribute(IEnumerable<string> files)
    {
        foreach (var file in files.Where(file => MayHaveNames(Path.GetFileNameWithoutExtension(file))))
        {
            try
            {
                if (MayUseAttribute(file))
                    AssemblyLoadContext.Default.LoadFromAssemblyPath(file);
            }
            catch (Exception failure) when (failure is IOException or BadImageFormatException)
            {
                // No message can contain the types of an assembly that does not load.
            }
        }
    }

    private static StableNames Search()
    {
        lock (Searching)
        {
            if (_found is null && AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") is string files)
                LoadAssembliesWithAttribute(files.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries));

            var loads = Volatile.Read(ref _assemblyLoads);
            var types = AppDomain.CurrentDomain.GetAssemblies().SelectMany(assembly => Searched.GetValue(assembly, NamedTypesOf));
            var names = new StableNames(types);
            Volatile.Write(ref _found, new Found(names, loads));
            return names;
        }
    }

    private static Type[] NamedTypesOf(Assembly assembly)
    {
        if (assembly.IsDynamic || !MayHaveNames(assembly.GetName().Name ?? "") || !MayUseAttribute(assembly.Location))
            return [];

        IEnumerable<Type> types;
        try
        {
            types = assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            types = partly.Types.OfType<Type>();
        }

        return [.. types.Where(type => StableNames.DeclaredBy(type).Length > 0)];
    }

    private static bool MayHaveNames(string assembly) =>
        assembly.Split('.')[0] is not ("System" or "Microsoft") && assembly != typeof(StableNameAttribute).Assembly.GetName().Name;

    /// <summary>Reads only metadata, which is much cheaper than loading all types. Without a readable file, the answer is yes.</summary>
    private static bool MayUseAttribute(string file)
    {
        try
        {
            using var image = new PEReader(File.OpenRead(file));
            var metadata = image.GetMetadataReader();
            return metadata.TypeReferences.Select(type => metadata.GetTypeReference(type).Name)
                .Concat(metadata.TypeDefinitions.Select(type => metadata.GetTypeDefinition(type).Name))
                .Any(name => metadata.StringComparer.Equals(name, StableNames.AttributeName));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // An assembly has no file if it is part of a single-file application, or was loaded from bytes.
            return true;
        }
    }

    private sealed record Found(StableNames Names, int AssemblyLoads);
}
