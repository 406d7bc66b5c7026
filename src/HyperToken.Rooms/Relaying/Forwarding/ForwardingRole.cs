namespace HyperToken.Rooms.Relaying;

/// <summary>The role in a <see cref="ForwardingTree"/> that a web page has agreed to.</summary>
internal enum ForwardingRole
{
    /// <summary>The page receives everything from its relay, and is never linked to another page for forwarding.</summary>
    None,

    /// <summary>The page receives broadcasts from other pages.</summary>
    Receive,

    /// <summary>The page receives broadcasts from other pages, and forwards them.</summary>
    Forward,
}
