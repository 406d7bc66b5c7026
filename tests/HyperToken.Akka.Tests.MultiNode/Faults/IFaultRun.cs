namespace HyperToken.MultiNode.Faults;

/// <summary>The run of one random seed.</summary>
internal interface IFaultRun
{
    /// <summary>Describes the service and its faults.</summary>
    string Plan { get; }

    Task<(string Figures, string[] Findings)> RunAsync();
}
