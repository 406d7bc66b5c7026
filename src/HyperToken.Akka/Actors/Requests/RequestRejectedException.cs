namespace HyperToken.Actors;

/// <summary>A channel's validator has not accepted a request, so its handler has not run.</summary>
internal sealed class RequestRejectedException : Exception;
