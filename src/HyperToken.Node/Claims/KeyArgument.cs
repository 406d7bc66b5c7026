using System.CommandLine;

namespace HyperToken.Node.Claims;

/// <summary>The argument <c>KEY</c> of the verbs <c>claim</c> and <c>find</c>.</summary>
internal static class KeyArgument
{
    public static Argument<string> Create()
    {
        var key = new Argument<string>("KEY")
        {
            Description = "The key of the claim, such as a ticket number. Only its SHA-256 hash is sent to the network",
        };
        key.Validators.Add(result =>
        {
            if (result.GetValue(key) is not { } entered)
                return;

            // An empty key is most likely a variable that a script has not set.
            if (EnteredKey.Trim(entered).Length == 0)
                result.AddError("KEY is empty; name what the claim is about, as in coin17");

            // The runtime has replaced the invalid bytes of an argument, so different keys would become the same.
            if (entered.Contains('\uFFFD', StringComparison.Ordinal))
                result.AddError("KEY is not UTF-8, and has lost a character; save your list of keys as UTF-8");
        });
        return key;
    }
}
