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
            // An empty key is most likely a variable that a script has not set.
            if (result.GetValue(key) is "")
                result.AddError("KEY is empty; name what the claim is about, as in coin17");
        });
        return key;
    }
}
