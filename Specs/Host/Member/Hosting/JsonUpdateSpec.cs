using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Api.Json;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>Updates by a type that lacks the property X. The JSON here has apostrophes for quotes.</summary>
public sealed class JsonUpdateSpec
{
    private static readonly JsonSerializerOptions Sparse
        = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    [Theory]
    [InlineData("{'N':1,'X':null}", "{'N':2}", "{'N':2,'X':null}")]
    [InlineData("{'N':1,'X':[1.10,1e400]}", "{}", "{'X':[1.10,1e400]}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1}}}", "{'Map':{'a':{'N':2}}}", "{'Map':{'a':{'N':2,'X':1}}}")]
    [InlineData("{'Map':{'id':{'N':1,'X':1}}}", "{'Map':{'id':{'N':2}}}", "{'Map':{'id':{'N':2,'X':1}}}")]
    [InlineData("{'List':[{'Id':1,'X':1}]}", "{'List':[{'Id':1,'N':2}]}", "{'List':[{'Id':1,'N':2,'X':1}]}")]
    [InlineData("{'Id':1,'X':1}", "{'Id':1,'N':2}", "{'Id':1,'N':2,'X':1}")]
    [InlineData("{'kind':'dog','N':1}", "{'N':2}", "{'kind':'dog','N':2}")]
    public void Unknown_property_stays_with_its_object(string stored, string updated, string expected)
        => Assert.Equal(expected, Update(stored, updated));

    [Theory]
    [InlineData("{'List':[{'N':1,'X':1}]}", "{'List':[{'N':2}]}")]
    [InlineData("{'List':[{'X':1},{'X':2}]}", "{'List':[{}]}")]
    [InlineData("{'List':[{'N':1,'X':null}]}", "{'List':[{'N':2}]}")]
    [InlineData("{'FormerN':1}", "{'N':2}")]
    [InlineData("{'X':1,'X':2}", "{}")]
    [InlineData("{'Map':{'a':{'X':1},'b':{'X':2}}}", "{'Map':{'c':{}}}")]
    [InlineData("{'List':[{'Id':1,'X':1}]}", "{'Map':{'a':{'Id':1,'N':2}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1},'b':{'N':2,'X':2}}}", "{'Map':{'a':{'N':2},'b':{'N':1}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1},'b':{'N':2,'X':2}}}", "{'Map':{'a':{'N':2}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1},'b':{'N':2}}}", "{'Map':{'a':{'N':2}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1}}}", "{'Map':{'a':{'N':2},'b':{'N':1}}}")]
    [InlineData("{'Map':{'a':{'N':1},'b':{'N':1,'X':1}}}", "{'Map':{'c':{'N':1}}}")]
    [InlineData("{'List':[{'N':1,'X':1}]}", "{'Map':{'a':{'N':2}}}")]
    [InlineData("{'Map':{'a':{'X':1},'b':{'X':2}}}", "{'Map':{'b':{'N':1}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1}}}", "{'Map':{'b':{'N':1}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1},'b':{'N':2,'X':2}}}", "{'Map':{'a':{'N':3}}}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1},'b':{'N':2,'X':2}}}", "{'Map':{'a':{'N':2},'b':{'N':2}}}")]
    [InlineData("{'Map':{'a':{'Id':1,'X':1},'b':{'Id':1,'N':2,'X':2}}}", "{'Map':{'a':{'Id':1,'N':2}}}")]
    [InlineData("{'Map':{'a':{'X':1},'b':{'X':2}}}", "{'Map':{'b':{}}}")]
    [InlineData("{'List':[{'N':1,'X':1},{'N':2,'X':2}]}", "{'List':[{'N':2}]}")]
    [InlineData("{'List':[{'Id':1,'X':1}]}", "{'List':[{'Id':2}]}")]
    [InlineData("{'Map':{'a':{'Id':1,'X':1}}}", "{'Map':{'a':{'Id':2}}}")]
    [InlineData("{'List':[{'Id':1}],'Map':{'a':{'Id':1,'X':1}}}", "{'List':[{'Id':1}]}")]
    [InlineData("{'List':[{'N':1}],'Map':{'a':{'N':2,'X':1}}}", "{'List':[{'N':1}]}")]
    [InlineData("{'Id':1,'X':1}", "{'Id':2}")]
    [InlineData("{'X':1}", "{'Id':1}")]
    [InlineData("{'Id':1,'Map':{'a':{'X':1}}}", "{'Id':2,'Map':{'a':{}}}")]
    [InlineData("{'N':0}", "{'N':2}")]
    public void Update_that_would_have_to_guess_is_refused(string stored, string updated)
        => Assert.ThrowsAny<JsonException>(() => Update(stored, updated));

    [Fact]
    public void Equal_items_keep_their_own_properties_when_they_move_or_one_is_removed()
    {
        const string Stored = "[{'X':1},{'X':2}]";

        Assert.Equal("[{'X':2},{},{'X':1}]", Update<Counter[]>(Stored, static old => [old[1], new(), old[0]]));
        Assert.Equal("[{'X':2}]", Update<Counter[]>(Stored, static old => [old[1]]));
        AssertRefused<Counter[]>("$[0]", Stored, static old => [old[1], new()]);
        AssertRefused<Stack<Counter>>("$[0].X", Stored, static old => old);
    }

    [Fact]
    public void Object_that_moves_while_a_new_one_takes_its_place_is_refused()
        => AssertRefused<Dictionary<string, Counter>>(
            "$.a", "{'a':{'X':1}}", static old => new() { ["a"] = old["a"].Next(), ["b"] = old["a"] });

    [Theory]
    [InlineData("{'now':{'List':[{'Id':1,'X':1}]}}")]
    [InlineData("{'now':{'List':[{'X':1}]}}")]
    public void Copy_of_a_nested_object_whose_original_is_archived_is_refused(string stored)
        => AssertRefused<Dictionary<string, Item>>("$.now.List[0]", stored, static old => new()
        {
            ["then"] = old["now"],
            ["now"] = old["now"] with { List = [old["now"].List![0] with { N = 2 }] },
        });

    [Fact]
    public void Item_that_leaves_its_list_while_another_is_added_is_refused()
    {
        AssertRefused<Item>("$.List[0]", "{'List':[{'X':1}]}", Archive);
        AssertRefused<Item>("$.List[0]", "{'List':[{'Id':1,'X':1}]}", Archive);

        static Item Archive(Item old)
            => old with { List = [old.List![0] with { Id = 0, N = 2 }], Map = new() { ["a"] = old.List[0] } };
    }

    [Fact]
    public void Extension_data_is_written_as_the_function_returns_it()
    {
        Assert.Equal("{'N':1}", Update<Open>("{'N':1,'X':1}", static old => old with { Rest = null }));
        Assert.Equal("[{},{'N':2,'X':1}]", Update<Open[]>("[{'X':1}]", static old => [new(0), old[0] with { N = 2 }]));
        Assert.Equal("[{'N':2}]", Update<Open[]>("[{'X':1}]", static _ => [new(2)]));
    }

    [Fact]
    public void Other_spelling_in_extension_data_is_refused_wherever_its_object_is()
    {
        AssertRefused<Open>("'n'", "{'n':5}", static old => old);
        AssertRefused<Open>("'n'", "{'N':-1,'n':5}", static old => old);
        AssertRefused<LinkedList<Open>>("'n'", "[{'n':5}]", static old => old);
        AssertRefused<Stock<Dictionary<string, object>>>("'in_stock'", "{'in_stock':5}", static old => old);
        AssertRefused<Stock<JsonObject>>("'inStock'", "{'inStock':null}", static old => old);
    }

    [Fact]
    public void Id_that_the_function_has_not_changed_does_not_prevent_an_edit()
    {
        Assert.Equal("{'N':2,'id':7}", Update<Money>("{'N':1,'id':7}", static _ => new(2)));
        Assert.Contains("'X':1", Update<Generated>("{'X':1}", static old => old with { }), StringComparison.Ordinal);
        Assert.Equal(
            "{'id':{'X':1,'N':2}}",
            Update<Dictionary<string, Money>>("{'id':{'X':1}}", static _ => new() { ["id"] = new(2) }));
    }

    [Fact]
    public void Value_with_another_id_is_stored_if_it_inherits_nothing() => Assert.Equal(
        "{'Id':2,'List':[{'X':1}]}", Update<Item>("{'Id':1,'List':[{'X':1}]}", static old => old with { Id = 2 }));

    [Fact]
    public void Json_object_is_stored_as_the_function_returns_it() => Assert.Equal(
        "{'Id':2,'N':5}",
        Update<JsonObject>("{'Id':1,'N':-1,'n':5,'X':1}", static old => new() { ["Id"] = 2, ["N"] = (int)old["n"]! }));

    [Fact]
    public void Unknown_property_is_refused_if_the_options_disallow_it()
    {
        var type = JsonDefaults.TypeOf<Money>(new() { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow });

        Assert.Throws<JsonException>(() => JsonRoundTrip.Update("""{"N":1,"X":1}"""u8, static old => old, type));
    }

    [Fact]
    public void Extension_data_without_a_setter_loses_nothing()
        => Assert.Equal("{'N':2,'X':1}", Update<Unfilled>("{'N':1,'X':1}", static old => old with { N = 2 }));

    [Fact]
    public void Property_that_extension_data_did_not_receive_is_not_taken_for_deleted()
        => AssertRefused<Open>("$.Ignored", "{'Ignored':1,'X':1}", static old => old);

    [Fact]
    public void Property_of_another_naming_policy_is_not_taken_for_an_unknown_one()
        => AssertRefused<Item>("$.former_n", "{'former_n':1}", static old => old);

    [Fact]
    public void Unknown_property_among_preserved_references_is_refused()
    {
        var type = JsonDefaults.TypeOf<Counter>(new(Sparse) { ReferenceHandler = ReferenceHandler.Preserve });

        Assert.Equal(1, JsonRoundTrip.Update("""{"$id":"1"}"""u8, static old => old!.Next(), type).Value.Count);
        Assert.Throws<JsonException>(() => JsonRoundTrip.Update("""{"$id":"1","X":1}"""u8, static old => old!, type));
    }

    [Fact]
    public void Field_that_the_options_leave_out_is_not_taken_for_an_unknown_property()
        => AssertRefused<(int, int)>("$.Item1", "{'Item1':1,'Item2':2}", static _ => (7, 8));

    [Fact]
    public void Copy_of_another_object_inherits_nothing() => AssertRefused<Dictionary<string, Counter>>(
        "$.a", "{'a':{'X':1},'b':{'X':2}}", static old => new(old) { ["a"] = old["b"].Next() });

    [Fact]
    public void Removed_object_that_a_replacement_may_copy_is_refused() => AssertRefused<Tuple<Pet[], Counter>>(
        "$.Item1[0]", "{'Item1':[{'kind':'cat','X':2}],'Item2':{'X':1}}", static _ => new([], new()));

    [Fact]
    public void Object_that_moves_is_refused_if_the_update_adds_one_of_its_type()
    {
        AssertRefused<Counter[][]>("$[0][0]", "[[{'X':1}],[]]", static old => [[old[0][0].Next()], old[0]]);
        AssertRefused<Tuple<Counter, Counter>>(
            "$.Item1", "{'Item1':{'Id':7,'X':1}}", static old => new(old.Item1.Next(), old.Item1));
    }

    [Fact]
    public void Object_that_moves_into_a_query_leaves_nothing_to_its_successor()
        => AssertRefused<Tuple<Counter, IEnumerable<Counter>>>(
            "$.Item1", "{'Item1':{'X':1},'Item2':[]}", static old => new(new(), old.Item2.Append(old.Item1)));

    [Fact]
    public void Object_under_a_date_keeps_its_unknown_property()
    {
        const string Stored = "{'2024-01-02':{'X':1}}";

        Assert.Equal(Stored, Update<Dictionary<DateOnly, Counter>>(Stored, static old => old));
    }

    [Fact]
    public void Struct_that_was_there_before_does_not_prevent_a_removal()
    {
        const string Stored = "[{'Price':{'N':1},'X':1},{'Price':{'N':2},'X':2}]";

        Assert.Equal("[{'Price':{'N':2},'X':2}]", Update<Line[]>(Stored, static old => [old[1]]));
        AssertRefused<Money[]>("$[1]", "[{'N':1},{'N':1,'X':1}]", static old => [old[1]]);
    }

    [Fact]
    public void Cached_getter_is_first_called_after_the_update() => Assert.Equal(
        "{'N':2,'All':[2],'X':1}", Update<Caching>("{'N':1,'All':[1],'X':1}", static old => old with { N = 2 }));

    [Fact]
    public void Value_without_unknown_properties_allocates_under_three_times_a_read_and_a_write()
    {
        var type = JsonDefaults.TypeOf<Item[]>(Sparse);
        Item[] items = [.. Enumerable.Range(1, 2000).Select(static n => new Item(n, n, null, null))];
        var json = JsonDefaults.Write(items, type);

        var byHand = BytesOf(() => JsonDefaults.Write(JsonSerializer.Deserialize(json, type)!, type));

        Assert.InRange(BytesOf(() => JsonRoundTrip.Update(json, static old => old!, type)), 1, 3 * byHand);

        static long BytesOf(Action change)
        {
            change();
            var before = GC.GetAllocatedBytesForCurrentThread();
            change();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Cached_getter_of_a_value_without_unknown_properties_is_first_called_after_the_update()
        => Assert.Equal("{'N':2,'All':[2]}", Update<Caching>("{'N':1,'All':[1]}", static old => old with { N = 2 }));

    [Fact]
    public void Unchanged_time_keeps_its_offset_and_digits() => Assert.Equal(
        "['1970-01-01T00:00:00Z','2024-01-01T10:00:00.123456789+02:00']",
        Update<DateTime[]>("['2024-01-01T10:00:00.123456789+02:00']", static old => [DateTime.UnixEpoch, .. old]));

    [Fact]
    public void Object_of_another_subclass_inherits_nothing()
        => AssertRefused<Pet>("$", "{'kind':'cat','X':1}", static _ => new Dog());

    [Fact]
    public void Property_with_a_private_setter_is_not_taken_for_an_unknown_one()
        => AssertRefused<Counter>("$.Count", "{'Count':1}", static _ => new());

    [Fact]
    public void Item_whose_id_is_generated_at_each_read_keeps_its_unknown_property()
    {
        var type = JsonDefaults.TypeOf<Generated[]>(Sparse);
        var (_, json) = JsonRoundTrip.Update("""[{"X":1}]"""u8, static old => [.. old!, new Generated()], type);

        Assert.Contains("\"X\":1", json.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"Count":100}""")]
    [InlineData("""{"count":100}""")]
    public void Value_that_the_type_writes_but_has_not_read_is_not_overwritten(string stored)
        => Assert.Throws<JsonException>(() => JsonRoundTrip.Update(
            Bytes.FromUtf8(stored).Span, static old => old!.Next(), JsonDefaults.TypeOf<Counter>(Sparse)));

    [Fact]
    public async Task Waiting_updates_share_an_outage_and_can_be_cancelled()
    {
        var (turns, response) = (new KeyTurns(), new TaskCompletionSource<int>());
        using var stop = new CancellationTokenSource();
        var first = turns.RunAsync("a", () => response.Task, CancellationToken.None);
        var (cancelled, waiting) = (RunAsync("a", stop.Token), RunAsync("a", CancellationToken.None));
        Assert.Equal(1, await RunAsync("b", CancellationToken.None));

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        response.SetException(new EtcdException(EtcdError.Timeout));

        await Assert.ThrowsAsync<EtcdException>(() => first);
        await Assert.ThrowsAsync<EtcdException>(() => waiting);
        Assert.Equal(1, await RunAsync("a", CancellationToken.None));

        Task<int> RunAsync(string key, CancellationToken token) => turns.RunAsync(key, () => Task.FromResult(1), token);
    }

    private static string Update(string stored, string updated)
        => Update<Item>(stored, _ => JsonSerializer.Deserialize<Item>(updated.Replace('\'', '"'))!);

    private static string Update<T>(string stored, Func<T, T> update)
    {
        var json = Bytes.FromUtf8(stored.Replace('\'', '"'));
        var (_, written) = JsonRoundTrip.Update(json.Span, old => update(old!), JsonDefaults.TypeOf<T>(Sparse));
        return written.ToString().Replace('"', '\'');
    }

    private static void AssertRefused<T>(string path, string stored, Func<T, T> update)
        => Assert.Contains(path, Assert.Throws<JsonException>(() => Update(stored, update)).Message.Split(' ', ','));

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Cat), "cat")]
    [JsonDerivedType(typeof(Dog), "dog")]
    private abstract record Pet;

    private sealed record Cat : Pet;

    private sealed record Dog : Pet;

    private sealed record Open(int N)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }

        [JsonIgnore]
        public int Ignored { get; set; }
    }

    private record struct Stock<TRest>(int? InStock)
    {
        [JsonExtensionData]
        public TRest? Rest { get; set; }
    }

    private sealed record Unfilled(int N)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement> Rest { get; } = [];
    }

    private readonly record struct Money(int N);

    private sealed record Line(Money Price);

    private sealed record Caching(int N)
    {
        private int[]? _all;

        public int[] All => _all ??= [N];
    }

    private sealed record Counter
    {
        public int Count { get; private init; }

        public Counter Next() => new() { Count = Count + 1 };
    }

    private sealed record Generated
    {
        public Guid Id { get; init; } = Guid.NewGuid();
    }

    private sealed record Item(int Id, int N, Item[]? List, Dictionary<string, Item>? Map)
    {
        public int FormerN
        {
            init => N = value;
        }
    }
}
