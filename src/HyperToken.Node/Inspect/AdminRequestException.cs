namespace HyperToken.Node.Inspect;

/// <summary>A request to an admin endpoint got no response, or was rejected. The message says in one line why and how to fix it.</summary>
internal sealed class AdminRequestException(string message) : Exception(message);
