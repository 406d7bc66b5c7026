namespace HyperToken.Listeners.Admin;

/// <summary>Says why a request is refused.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Error">What is wrong and what to do about it, in one line.</param>
internal sealed record AdminRefusal(int Status, string Error);
