using HyperToken.Inspection;

namespace HyperToken.Listeners.Admin;

/// <summary>A query that needs the token if it has an argument, because it then shows details such as the codes of rooms.</summary>
internal interface IQueryWithPrivateDetails : IInspectionQuery;
