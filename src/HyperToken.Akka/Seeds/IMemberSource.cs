namespace HyperToken.Seeds;

/// <summary>
/// Names the members of a cluster. It answers from memory, so the peer asks it at every look. Members come and go every day, and the cluster reports those
/// that fail, so the peer warns only of trouble that repeats.
/// </summary>
internal interface IMemberSource : ISeedSource;
