using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite.Tests;

/// <summary>
/// Wraps SQLite's default VFS, and shows a <see cref="VolatileDisk"/> each change to the files in its folder. Other files are not affected.
/// The structures are those of <c>sqlite3.h</c>.
/// </summary>
internal static unsafe class VolatileVfs
{
    private const string Library = "e_sqlite3";
    private const int SizeHint = 5;

    private static readonly ConcurrentDictionary<string, VolatileDisk> Disks = [];
    private static readonly ConcurrentDictionary<nint, OpenFile> Files = [];
    private static readonly Vfs* Real = Install();

    public static void Attach(string folder, VolatileDisk disk) => Disks[folder] = disk;

    public static void Detach(string folder) => Disks.TryRemove(folder, out _);

    private static Vfs* Install()
    {
        SQLitePCL.Batteries_V2.Init();
        var real = Find(name: null);
        Assert.Equal(3, real->Version);
        var wrapper = (Vfs*)NativeMemory.Alloc((nuint)sizeof(Vfs));
        *wrapper = *real;
        wrapper->Name = Marshal.StringToCoTaskMemUTF8("volatile");
        wrapper->Open = &Open;
        wrapper->Delete = &Delete;

        // Other tests may open a file as soon as it is registered. Their calls wait until this class is initialized.
        Assert.Equal(SQLITE_OK, Register(wrapper, makeDefault: 1));
        return real;
    }

    private static (VolatileDisk? Disk, string Name) Locate(nint name)
    {
        var path = Marshal.PtrToStringUTF8(name) ?? "";
        return (Disks.GetValueOrDefault(Path.GetDirectoryName(path) ?? ""), Path.GetFileName(path));
    }

    [UnmanagedCallersOnly]
    private static int Open(Vfs* vfs, nint name, Methods** file, int flags, int* openedFlags)
    {
        var result = Real->Open(Real, name, file, flags, openedFlags);
        if (result != SQLITE_OK || Locate(name) is not ({ } disk, var fileName))
            return result;

        Files[(nint)file] = new OpenFile(disk, fileName, *file);
        var wrapper = (Methods*)NativeMemory.Alloc((nuint)sizeof(Methods));
        *wrapper = **file;
        wrapper->Close = &Close;
        wrapper->Write = &Write;
        wrapper->Truncate = &Truncate;
        wrapper->Sync = &Sync;
        wrapper->Control = &Control;
        *file = wrapper;
        return result;
    }

    [UnmanagedCallersOnly]
    private static int Delete(Vfs* vfs, nint name, int syncsFolder) =>
        Locate(name) is ({ } disk, var fileName) && !disk.Delete(fileName) ? SQLITE_IOERR : Real->Delete(Real, name, syncsFolder);

    [UnmanagedCallersOnly]
    private static int Close(Methods** file)
    {
        Files.TryRemove((nint)file, out var open);
        NativeMemory.Free(*file);
        *file = open!.Real;
        return open.Real->Close(file);
    }

    [UnmanagedCallersOnly]
    private static int Write(Methods** file, byte* bytes, int count, long offset)
    {
        var open = Files[(nint)file];
        var isPowered = open.Disk.Write(open.Name, offset, new Span<byte>(bytes, count).ToArray());
        return isPowered ? open.Real->Write(file, bytes, count, offset) : SQLITE_IOERR;
    }

    [UnmanagedCallersOnly]
    private static int Truncate(Methods** file, long length)
    {
        var open = Files[(nint)file];
        return open.Disk.Truncate(open.Name, length) ? open.Real->Truncate(file, length) : SQLITE_IOERR;
    }

    /// <summary>The real file is thrown away, so it needs no real sync.</summary>
    [UnmanagedCallersOnly]
    private static int Sync(Methods** file, int flags)
    {
        var open = Files[(nint)file];
        return open.Disk.Sync(open.Name) ? SQLITE_OK : SQLITE_IOERR;
    }

    [UnmanagedCallersOnly]
    private static int Control(Methods** file, int code, void* argument)
    {
        var open = Files[(nint)file];
        if (code == SizeHint)
            open.Disk.Extend(open.Name, *(long*)argument);

        return open.Real->Control(file, code, argument);
    }

    [DllImport(Library, EntryPoint = "sqlite3_vfs_find")]
    private static extern Vfs* Find(byte* name);

    [DllImport(Library, EntryPoint = "sqlite3_vfs_register")]
    private static extern int Register(Vfs* vfs, int makeDefault);

    /// <summary>Version 3 of <c>sqlite3_vfs</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Vfs
    {
        public int Version, FileBytes, MaxPathBytes;
        public nint Next, Name, Data;
        public delegate* unmanaged<Vfs*, nint, Methods**, int, int*, int> Open;
        public delegate* unmanaged<Vfs*, nint, int, int> Delete;
        public InlineArray14<nint> Others;
    }

    /// <summary>Version 3 of <c>sqlite3_io_methods</c>. An open file begins with a pointer to it.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Methods
    {
        public int Version;
        public delegate* unmanaged<Methods**, int> Close;
        public nint Read;
        public delegate* unmanaged<Methods**, byte*, int, long, int> Write;
        public delegate* unmanaged<Methods**, long, int> Truncate;
        public delegate* unmanaged<Methods**, int, int> Sync;
        public nint FileSize, Lock, Unlock, CheckReservedLock;
        public delegate* unmanaged<Methods**, int, void*, int> Control;
        public InlineArray8<nint> Others;
    }

    private sealed class OpenFile(VolatileDisk disk, string name, Methods* real)
    {
        public VolatileDisk Disk => disk;

        public string Name => name;

        public Methods* Real => real;
    }
}
