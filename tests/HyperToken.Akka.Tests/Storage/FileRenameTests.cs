using HyperToken.Storage;

namespace HyperToken.Tests.Storage;

public sealed class FileRenameTests
{
    private readonly List<TimeSpan> _pauses = [];

    [Fact]
    public void A_rename_should_succeed_once_a_scanner_has_closed_the_files()
    {
        var failures = new Queue<Exception>([new IOException("in use", FileRename.SharingViolation), new UnauthorizedAccessException()]);

        FileRename.Retry(Move, FileRename.MaxRetries, _pauses.Add);

        Assert.Equal(2, _pauses.Count);

        void Move()
        {
            if (failures.TryDequeue(out var failure))
                throw failure;
        }
    }

    [Fact]
    public void A_lasting_denial_should_be_thrown_within_two_seconds_of_pauses()
    {
        Assert.Throws<UnauthorizedAccessException>(
            () => FileRename.Retry(() => throw new UnauthorizedAccessException(), FileRename.MaxRetries, _pauses.Add));

        Assert.InRange(_pauses.Sum(pause => pause.TotalSeconds), 1, 2);
    }

    [Fact]
    public void Any_other_failure_should_be_thrown_at_once()
    {
        Assert.Throws<IOException>(() => FileRename.Retry(() => throw new IOException("it exists"), FileRename.MaxRetries, _pauses.Add));

        Assert.Empty(_pauses);
    }
}
