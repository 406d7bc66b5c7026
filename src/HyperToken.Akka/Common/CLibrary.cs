using System.Runtime.InteropServices;

namespace HyperToken.Common;

/// <summary>
/// Finds the function that a C program would call. An import from <c>libc</c> would bypass preloaded libraries, which the runtime
/// and SQLite obey.
/// </summary>
internal static class CLibrary
{
    /// <summary>Returns null if the process has no such function, as on Windows.</summary>
    public static TFunction? Find<TFunction>(string name)
        where TFunction : Delegate =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out var address)
            ? Marshal.GetDelegateForFunctionPointer<TFunction>(address)
            : null;
}
