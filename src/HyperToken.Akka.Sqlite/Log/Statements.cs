using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Prepares each statement of a connection once. Unlike <see cref="SqliteCommand"/>, these statements bind spans and allocate nothing.
/// </summary>
internal sealed class Statements(SqliteConnection connection) : IDisposable
{
    private readonly Dictionary<string, Statement> _prepared = [];

    public Statement this[string text] => _prepared.GetValueOrDefault(text) ?? (_prepared[text] = new Statement(connection.Handle!, text));

    public bool HasTable(string name) => this["SELECT count(*) FROM sqlite_schema WHERE name = ?"].Bind(name).Scalar() > 0;

    /// <summary>Runs several statements, and keeps none of them prepared.</summary>
    public void RunScript(string text) => SqliteException.ThrowExceptionForRC(sqlite3_exec(connection.Handle, text), connection.Handle);

    public void Dispose()
    {
        foreach (var statement in _prepared.Values)
            statement.Close();
    }
}

/// <summary>A prepared statement. Bind its parameters in order, then run it or read its rows.</summary>
internal sealed class Statement
{
    private readonly sqlite3 _database;
    private readonly sqlite3_stmt _handle;
    private int _bound;

    public Statement(sqlite3 database, string text)
    {
        _database = database;
        Check(sqlite3_prepare_v2(database, text, out _handle));
    }

    public Statement Bind(long value) => Check(sqlite3_bind_int64(_handle, ++_bound, value));

    /// <summary>Binds a sequence number. SQLite's integers are signed, but no broadcast's sequence number exceeds their range.</summary>
    public Statement Bind(ulong value) => Bind(long.CreateSaturating(value));

    public Statement Bind(bool value) => Bind(value ? 1L : 0L);

    public Statement Bind(Instant value) => Bind(value.Micros);

    public Statement Bind(string value) => Check(sqlite3_bind_text(_handle, ++_bound, value));

    public Statement Bind(ReadOnlySpan<byte> value) => Check(sqlite3_bind_blob(_handle, ++_bound, value));

    public Statement Bind(StreamId value)
    {
        Span<byte> bytes = stackalloc byte[StreamId.Size];
        value.Write(bytes);
        return Bind(bytes);
    }

    public Rows Read() => new(this);

    /// <summary>Runs a change, and returns the number of changed rows.</summary>
    public int Run()
    {
        using var rows = Read();
        rows.Next();
        return sqlite3_changes(_database);
    }

    /// <summary>Returns the first value of the first row, or 0.</summary>
    public long Scalar()
    {
        using var rows = Read();
        return rows.Next() ? rows.Integer(0) : 0;
    }

    public void Close() => _handle.Dispose();

    private Statement Check(int result)
    {
        if (result != SQLITE_OK)
            _bound = 0;

        SqliteException.ThrowExceptionForRC(result, _database);
        return this;
    }

    /// <summary>The result of a statement. Disposing of it ends the read and frees the parameters.</summary>
    internal readonly struct Rows(Statement statement) : IDisposable
    {
        public bool Next()
        {
            var result = sqlite3_step(statement._handle);
            statement.Check(result);
            return result == SQLITE_ROW;
        }

        public long Integer(int column) => sqlite3_column_int64(statement._handle, column);

        public ulong UnsignedInteger(int column) => (ulong)Integer(column);

        public Instant Time(int column) => new(Integer(column));

        /// <summary>Returns bytes that are valid until the next row is read.</summary>
        public ReadOnlySpan<byte> Bytes(int column) => sqlite3_column_blob(statement._handle, column);

        public StreamId Stream(int column) => Bytes(column) is { Length: StreamId.Size } bytes ? StreamId.Read(bytes) : default;

        public void Dispose()
        {
            sqlite3_reset(statement._handle);
            sqlite3_clear_bindings(statement._handle);
            statement._bound = 0;
        }
    }
}
