using System.Text;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Tests.Payloads;

public sealed class ObjectTypeNameTests
{
    [Theory]
    [InlineData("", "", """{"$type":"Shop.Refund, Shop","Cents":1}""", "Shop.Refund")]
    [InlineData("", "", """{"$id":"1","$type":"Shop.Events\u002BRefund, Shop"}""", "Shop.Events+Refund")]
    [InlineData("", "", """{"$type":"Box`1[[Refund, Shop]], Shop"}""", "Box`1[[Refund, Shop]]")]
    [InlineData("", "Refund, Shop", "", "Refund")]
    [InlineData("System.String", "S", "tea", "System.String")]
    [InlineData("", "", """{"Cents":1,"$type":"Refund, Shop"}""", ObjectTypeName.Unknown)]
    [InlineData("", "", """{"$type":7}""", ObjectTypeName.Unknown)]
    [InlineData("", "", """{"$id":{"$type""", ObjectTypeName.Unknown)]
    [InlineData("", "", "", ObjectTypeName.Unknown)]
    public void A_payload_should_name_its_type_without_the_assembly(string typeName, string manifest, string content, string expected)
    {
        var message = new TopicMessage("orders", SerializerId: 1, manifest, Encoding.UTF8.GetBytes(content), Sender: "");

        Assert.Equal(expected, ObjectTypeName.Of((message with { TypeName = typeName }).ToPayload()));
    }
}
