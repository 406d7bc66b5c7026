using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Reads and writes the bytes of an open database through SQLite's own handle, because closing a second handle would release SQLite's
/// POSIX locks. See https://sqlite.org/c3ref/io_methods.html.
/// </summary>
internal sealed class MainFile(nint file)
{
    /// <summary>SQLITE_SYNC_FULL.</summary>
    private const int SyncFull = 3;

    // The numbers are the places of xRead, xWrite and xSync in sqlite3_io_methods.
    private readonly Transfer _read = MethodOf<Transfer>(file, 2);
    private readonly Transfer _write = MethodOf<Transfer>(file, 3);
    private readonly Sync _sync = MethodOf<Sync>(file, 5);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int Transfer(nint file, [In, Out] byte[] bytes, int length, long position);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int Sync(nint file, int flags);

    public void Read(byte[] bytes, long position) => Check(_read(file, bytes, bytes.Length, position));

    public void Write(byte[] bytes, long position) => Check(_write(file, bytes, bytes.Length, position));

    public void Flush() => Check(_sync(file, SyncFull));

    private static void Check(int result) => SqliteException.ThrowExceptionForRC(result, db: null);

    private static T MethodOf<T>(nint file, int place) =>
        Marshal.GetDelegateForFunctionPointer<T>(Marshal.ReadIntPtr(Marshal.ReadIntPtr(file), place * nint.Size));
}
