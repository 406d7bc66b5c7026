using System.Collections;
using System.Globalization;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>A member without a public getter arrives if it can. Otherwise the message arrives without it, as it always has.</summary>
public abstract class NonPublicMemberTests(Format format) : IDisposable
{
    private static readonly Action Callback = () => { };

    private static readonly Dictionary<string, Func<Job>> JobsThatLoseTheirState = new()
    {
        ["a delegate"] = () => JobWith(Callback),
        ["a stream"] = () => JobWith<Stream>(new MemoryStream([1])),
        ["a completed task"] = () => JobWith(Task.FromResult(1)),
        ["a running task"] = () => JobWith(new TaskCompletionSource<int>().Task),
        ["a running value task"] = () => JobWith(new ValueTask<int>(new TaskCompletionSource<int>().Task)),
        ["the source of a task"] = () => JobWith(new TaskCompletionSource<int>()),
        ["a token"] = () => JobWith(new CancellationToken(canceled: true)),
        ["a lazy value"] = () => JobWith(new Lazy<int>(() => 1)),
        ["a client"] = () => JobWith(new HttpClient()),
        ["a logger"] = () => JobWith<ILogger>(new Logger<Job>(NullLoggerFactory.Instance)),
        ["a list of delegates"] = () => JobWith<List<Action>>([Callback]),
        ["an array of running tasks"] = () => JobWith<Task[]>([new TaskCompletionSource<int>().Task]),
        ["a delegate as an object"] = () => JobWith<object>(Callback),
        ["a record with a delegate"] = () => JobWith(new Positional<Action>(Callback)),
        ["a sequence that throws"] = () => JobWith(Enumerable.Range(0, 1).Select(zero => 1 / zero)),
        ["a value that cannot be read"] = () => JobWith(new BitArray(1)),
        ["a list that contains itself"] = () => JobWith(ListThatContainsItself()),
        ["an included field with a delegate"] = () => new Included<Action>(Callback),
        ["an included field that cannot be read"] = () => new Included<BitArray>(new(1)),
    };

    private readonly Format _format = format;
    private readonly TopicCodec _json = new(format);

    public static TheoryData<string> UnsendableStates => [.. JobsThatLoseTheirState.Keys];

    [Theory]
    [MemberData(nameof(UnsendableStates))]
    public async Task A_message_should_arrive_without_a_member_that_cannot_be_sent(string state)
    {
        // The second message meets the types as known ones.
        for (var i = 0; i < 2; i++)
        {
            var job = JobsThatLoseTheirState[state]();
            job.Name = "tea";
            job.Note = "urgent";
            job.Retries = 0;

            // Reading the result of a running task would block for ever.
            var copy = await Task.Run(() => _json.Copy(job)).WaitAsync(TimeSpan.FromMinutes(2));
            Assert.Equal("tea, urgent, 0", copy.ToString());
            Assert.Null(copy.StateOrNull());
        }

        Assert.Single(_json.Warnings, warning => warning.Contains("has fields that do not arrive: State.", StringComparison.Ordinal));
        Assert.DoesNotContain(_json.Warnings, warning => warning.Contains("cannot be read back", StringComparison.Ordinal));
    }

    [Fact]
    public void A_released_node_should_read_a_message_that_had_a_delegate()
    {
        var message = _json.Write(new Job<Action> { Name = "tea", State = Callback });
        Assert.Equal("tea", Assert.IsType<Job<Action>>(_json.ReadWithAkka(message)).Name);
    }

    [Fact]
    public void Values_that_can_be_sent_should_arrive()
    {
        AssertStateArrives(new List<int> { 1, 2 });
        AssertStateArrives<object>(Guid.NewGuid());
        AssertStateArrives(new Positional<string>("tea"));
        AssertStateArrives(new Uri("https://shop.example"));
        AssertStateArrives(typeof(Job));
        AssertStateArrives(CultureInfo.InvariantCulture);
        Assert.Equal("late", _json.Copy(JobWith(new TimeoutException("late"))).Value().Message);
        Assert.Equal("[1]", _json.Copy(JobWith(JsonDocument.Parse("[1]"))).Value().RootElement.GetRawText());
        Assert.Equal([1], _json.Copy(JobWith(Enumerable.Range(0, 2).Where(number => number > 0))).Value());
        Assert.Empty(_json.Warnings);
    }

    [Fact]
    public void Members_that_are_not_set_should_get_no_warning()
    {
        _json.Copy(new Job<Action>());
        _json.Copy(new Job<CancellationToken>());
        Assert.Empty(_json.Warnings);
    }

    [Fact]
    public void Each_message_should_be_judged_by_its_own_values()
    {
        object[] unsendable = [Callback, new BitArray(1)];
        foreach (var item in unsendable)
        {
            AssertStateArrives<List<object>>(["before"]);
            Assert.Null(_json.Copy(JobWith<List<object>>([item])).Value());
            AssertStateArrives<List<object>>(["after"]);
        }
    }

    [Fact]
    public void Only_the_values_that_cannot_be_sent_should_be_left_out()
    {
        var inner = new Job<BitArray> { Name = "inner", State = new(1) };
        var copies = _json.Copy<Job<object>[]>([JobWith<object>(Callback), JobWith<object>("text"), JobWith<object>(inner)]);
        Assert.Null(copies[0].Value());
        Assert.Equal("text", copies[1].Value());
        Assert.Equal("inner", Assert.IsType<Job<BitArray>>(copies[2].Value()).Name);
    }

    [Fact]
    public void Members_that_cannot_be_got_should_be_named_and_keep_their_initializers()
    {
        var copy = _json.Copy(new Native { Name = "tea", OnDone = () => { } });
        Assert.Equal("tea", copy.Name);
        Assert.True(copy.HasFirstCallback());
        Assert.All(["Buffer", "Letters", "Handle", "OnDone"], member =>
            Assert.Single(_json.Warnings, warning => warning.Contains($"do not arrive: {member}.", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_loop_should_arrive_if_references_are_preserved()
    {
        var copy = _json.Copy(JobThatContainsItself());
        Assert.Same(copy, copy.Value());
    }

    [Fact]
    public void A_loop_should_be_left_out_if_references_are_not_preserved()
    {
        using var codec = new TopicCodec(
            _format, settings => settings.PreserveReferencesHandling = Newtonsoft.Json.PreserveReferencesHandling.None);
        Assert.Null(codec.Copy(JobThatContainsItself()).Value());
        Assert.Contains("do not arrive: State.", Assert.Single(codec.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_chain_that_is_too_long_to_read_should_be_left_out()
    {
        Assert.NotNull(_json.Copy(Chain(length: 20)).Value());
        Assert.Null(_json.Copy(Chain(length: 200)).Value());
    }

    [Fact]
    public void A_value_that_the_binder_refuses_should_be_left_out()
    {
        using var codec = new TopicCodec(_format, settings => settings.SerializationBinder = new OnlyJobs());
        Assert.Null(codec.Copy(JobWith(new Positional<int>(1))).Value());
    }

    [Fact]
    public void A_stream_with_a_converter_should_arrive()
    {
        using var codec = new TopicCodec(_format, settings => settings.Converters.Add(new StreamAsText()));
        Assert.Equal([7], codec.Copy(JobWith(new MemoryStream([7]))).Value().ToArray());
    }

    [Fact]
    public void A_public_member_that_cannot_be_sent_should_still_be_refused()
    {
        var refusal = Assert.ThrowsAny<Exception>(() => _json.Write(Tuple.Create(JobWith("text"), Stream.Null)));
        Assert.Contains("ReadTimeout", refusal.Message, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _json.Dispose();
        GC.SuppressFinalize(this);
    }

    public sealed class WithJsonNet() : NonPublicMemberTests(Format.Json);

    public sealed class WithFastJson() : NonPublicMemberTests(Format.FastJson);

    private static Job<T> JobWith<T>(T state) => new() { State = state };

    private static List<object> ListThatContainsItself()
    {
        List<object> list = [];
        list.Add(list);
        return list;
    }

    private static Job<Job> JobThatContainsItself()
    {
        var job = new Job<Job>();
        job.State = job;
        return job;
    }

    private static Job<Job> Chain(int length) => length == 1 ? new() : JobWith<Job>(Chain(length - 1));

    private void AssertStateArrives<T>(T state) => Assert.Equal(state, _json.Copy(JobWith(state)).Value());

    private abstract class Job
    {
        public string? Name { get; set; }

        public string? Note { private get; set; }

        public int Retries { get; set; } = 3;

        public abstract object? StateOrNull();

        public override string ToString() => $"{Name}, {Note}, {Retries}";
    }

    private sealed class Job<T> : Job
    {
        public T? State { private get; set; }

        public T Value() => State!;

        public override object? StateOrNull() => Equals(State, default(T)) ? null : State;
    }

    private sealed class Included<T>() : Job
    {
        [JsonInclude]
        internal T? State;

        public Included(T state)
            : this() => State = state;

        public override object? StateOrNull() => State;
    }

    private sealed unsafe class Native
    {
        public string? Name { get; set; }

        public int* Buffer { private get; set; }

        public Action OnDone { private get; set; } = Callback;

        [JsonInclude]
        internal ReadOnlySpan<char> Letters => Name;

        [JsonInclude]
        internal int Handle
        {
            get => throw new ObjectDisposedException(Name);
            set => Name = $"{value}";
        }

        public bool HasFirstCallback() => OnDone == Callback;
    }

    private sealed class OnlyJobs : Newtonsoft.Json.Serialization.DefaultSerializationBinder
    {
        public override Type BindToType(string? assemblyName, string typeName) =>
            base.BindToType(assemblyName, typeName) is var type && type.IsAssignableTo(typeof(Job))
                ? type
                : throw new SerializationException($"{typeName} is refused.");
    }

    private sealed class StreamAsText : Newtonsoft.Json.JsonConverter<MemoryStream>
    {
        public override void WriteJson(Newtonsoft.Json.JsonWriter writer, MemoryStream? value, Newtonsoft.Json.JsonSerializer serializer) =>
            writer.WriteValue(Convert.ToHexString(value!.ToArray()));

        public override MemoryStream ReadJson(
            Newtonsoft.Json.JsonReader reader, Type objectType, MemoryStream? existingValue, bool hasExistingValue,
            Newtonsoft.Json.JsonSerializer serializer) => new(Convert.FromHexString((string)reader.Value!));
    }
}
