namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>Reads and writes sleeps as <c>0.2@1000+300000</c> or <c>0.2@1000+300000,vm</c>, in milliseconds.</summary>
internal static class SleepText
{
    public const string Allowed = "P@START+LENGTH[,vm] with P above 0 and below 1, START 0 ms or later, LENGTH above 0 ms; or none";
    private const string Vm = ",vm";

    public static SleepOptions? Read(string text)
    {
        var isVm = text.EndsWith(Vm, StringComparison.Ordinal);
        return PartitionText.Read(isVm ? text[..^Vm.Length] : text) is { IsOneWay: false } times
            ? new SleepOptions(times.Share, times.Start, times.Length) { IsPausedVm = isVm }
            : null;
    }

    public static string Write(SleepOptions sleep) => PartitionText.Write(AsPartition(sleep)) + (sleep.IsPausedVm ? Vm : "");

    public static bool IsAllowed(SleepOptions sleep) => PartitionText.IsAllowed(AsPartition(sleep));

    private static PartitionOptions AsPartition(SleepOptions sleep) => new(sleep.Share, sleep.Start, sleep.Length);
}
