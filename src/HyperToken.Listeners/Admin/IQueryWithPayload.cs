using HyperToken.Inspection;

namespace HyperToken.Listeners.Admin;

/// <summary>A drawing that quotes a payload. A request without the token gets the drawing without it.</summary>
internal interface IQueryWithPayload : IInspectionQuery
{
    object AnswerWithoutPayload();
}
