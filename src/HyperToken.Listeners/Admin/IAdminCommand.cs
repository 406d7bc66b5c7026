using HyperToken.Inspection;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>
/// A request to an admin endpoint that changes the process. It needs <c>POST</c>, so that no crawler or preview of a link starts it.
/// </summary>
internal interface IAdminCommand : IInspectionQuery
{
    Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop);

    Task<object> IInspectionQuery.AnswerAsync(string argument, CancellationToken stop) => RunAsync(QueryCollection.Empty, stop);
}
