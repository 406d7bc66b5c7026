using System.CommandLine;
using HyperToken.Messaging.Subscribers;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.MessageLog;

/// <summary>The options of <c>peer</c> for a named subscription.</summary>
internal sealed class SubscriptionOptions
{
    private readonly Option<string?> _name = new("--subscription")
    {
        Description = "Receive broadcasts through a named subscription, which resumes where the last run with this name stopped. "
            + "Its cursor is saved in --message-log, or on the other nodes of --cluster",
        HelpName = "NAME",
    };

    private readonly Option<string?> _since = SinceOption.Create("Start a new --subscription at this time instead of now");

    public SubscriptionOptions()
    {
        _since.Requires(_name, "--since needs --subscription NAME");
        _name.Validators.Add(result =>
        {
            if (result.GetValue(_name) is { Length: 0 or > NamedSubscriber.MaxNameLength } name)
                result.AddError($"--subscription is '{Printable.Of(name)}'; allowed: 1 to {NamedSubscriber.MaxNameLength} characters");
        });
    }

    public Option[] All => [_name, _since];

    /// <summary>Returns the subscription that the options ask for, or null.</summary>
    public PrintedSubscription? Read(ParseResult parsed) =>
        parsed.GetValue(_name) is { } name ? new PrintedSubscription(name, parsed.GetValue(_since)) : null;
}
