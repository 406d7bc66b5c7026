using System.CommandLine;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Node.Requests;

/// <summary>The argument that names the type of a request.</summary>
internal static class RequestType
{
    public static Argument<string> Create()
    {
        var type = new Argument<string>("TYPE") { Description = "The application's name for the kind of request" };
        type.Validators.Add(result =>
        {
            if (result.GetValue(type)?.Length > EnvelopeBody.MaxTypeLength)
                result.AddError($"TYPE is too long; allowed: at most {EnvelopeBody.MaxTypeLength} characters");
        });
        return type;
    }
}
