using HyperToken.TopicHosts;

namespace HyperToken.Tests.Topics;

public sealed class ResponsePartsTests
{
    private static readonly byte[] Answer = [.. Enumerable.Range(0, 60_000).Select(number => (byte)(number % 251))];

    private readonly ResponseParts _parts = new(Answer.Length);

    [Fact]
    public void Answers_should_be_joined_although_their_parts_take_turns()
    {
        var mixed = ResponseParts.Split(Answer).Zip(ResponseParts.Split(Answer[1..]), (one, other) => (byte[][])[one, other]);
        Assert.Equal([Answer, Answer[1..]], mixed.SelectMany(pair => pair).Select(part => _parts.Add(part)).OfType<byte[]>());
        Assert.False(_parts.HasUnfinished);
    }

    [Fact]
    public void A_missing_part_should_lose_its_answer()
    {
        var parts = ResponseParts.Split(Answer).ToList();
        Assert.Null(_parts.Add(parts[0]));
        Assert.True(_parts.HasUnfinished);
        Assert.Contains("lost a part", Assert.Throws<InvalidDataException>(() => _parts.Add(parts[2])).Message);
        Assert.Null(_parts.Add(parts[1]));
    }

    [Fact]
    public void Unfinished_answers_should_take_a_bounded_memory()
    {
        var tooLong = ResponseParts.Split([.. Answer, 0]).First();
        Assert.Contains("max-payload", Assert.Throws<InvalidDataException>(() => _parts.Add(tooLong)).Message);
        for (var i = 0; i < 16; i++)
            _parts.Add(ResponseParts.Split(Answer).First());

        Assert.Contains("Too many", Assert.Throws<InvalidDataException>(() => _parts.Add(ResponseParts.Split(Answer).First())).Message);
    }
}
