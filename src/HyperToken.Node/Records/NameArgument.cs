using System.CommandLine;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Records;

/// <summary>The argument <c>NAME</c> of the verbs <c>put</c> and <c>get</c>.</summary>
internal static class NameArgument
{
    public static Argument<string> Create()
    {
        var name = new Argument<string>("NAME")
        {
            Description = $"The record's name, at most {Names.MaxBytes} bytes. Every byte counts, and keepers can read it",
        };
        name.Validators.Add(result =>
        {
            if (result.GetValue(name) is not { } entered)
                return;

            // The runtime has replaced the invalid bytes of an argument, so different names would become the same.
            if (entered.Contains('\uFFFD', StringComparison.Ordinal))
                result.AddError("NAME is not UTF-8, and has lost a character; write it in UTF-8");
            else if (NamedRecordKey.FindProblem(entered) is not null)
                result.AddError($"NAME is empty or too long; allowed: 1 to {Names.MaxBytes} bytes of UTF-8, as in profile");
        });
        return name;
    }
}
