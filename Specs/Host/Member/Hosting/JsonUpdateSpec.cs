using System.Text.Json;
using ActorEtcd.Host.Member.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>Updates by a type that lacks the property X. The JSON here has apostrophes for quotes.</summary>
public sealed class JsonUpdateSpec
{
    private static readonly JsonSerializerOptions Sparse
        = new() { DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault };

    [Theory]
    [InlineData("{'N':1,'X':null}", "{'N':2}", "{'N':2,'X':null}")]
    [InlineData("{'N':1,'X':[1.10,1e400]}", "{}", "{'X':[1.10,1e400]}")]
    [InlineData("{'Map':{'a':{'N':1,'X':1}}}", "{'Map':{'a':{'N':2}}}", "{'Map':{'a':{'N':2,'X':1}}}")]
    [InlineData("{'Map':{'id':{'N':1,'X':1}}}", "{'Map':{'id':{'N':2}}}", "{'Map':{'id':{'N':2,'X':1}}}")]
    [InlineData("{'List':[{'N':1,'X':1}]}", "{'List':[{'N':2},{'N':1}]}", "{'List':[{'N':2},{'N':1,'X':1}]}")]
    [InlineData("{'List':[{'Id':1,'X':1}]}", "{'List':[{'Id':1,'N':2}]}", "{'List':[{'Id':1,'N':2,'X':1}]}")]
    [InlineData("{'List':[{'N':1,'X':null}]}", "{'List':[{'N':2}]}", "{'List':[{'N':2}]}")]
    [InlineData("{'Id':1,'X':1}", "{'Id':2}", "{'Id':2,'X':1}")]
    [InlineData("{'kind':'dog','N':1}", "{'N':2}", "{'kind':'dog','N':2}")]
    [InlineData("{'List':[{'N':1},{'N':2,'X':2}]}", "{'List':[{'N':2}]}", "{'List':[{'N':2,'X':2}]}")]
    public void Unknown_property_stays_with_its_object(string stored, string updated, string expected)
        => Assert.Equal(expected, Update(stored, updated));

    [Theory]
    [InlineData("{'List':[{'N':1,'X':1}]}", "{'List':[{'N':2}]}")]
    [InlineData("{'List':[{'X':1},{'X':2}]}", "{'List':[{}]}")]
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
    [InlineData("{'N':0}", "{'N':2}")]
    public void Update_that_would_have_to_guess_is_refused(string stored, string updated)
        => Assert.ThrowsAny<JsonException>(() => Update(stored, updated));

    /// <summary>Each name loses its object, or gets one of the three, changed or not. X names the object.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Any_rearrangement_is_refused_or_keeps_each_property_with_its_object(bool hasIds)
    {
        var stored = MapOf([1, 2, 3], withX: true);
        var accepted = 0;
        foreach (var code in Enumerable.Range(0, 7 * 7 * 7))
        {
            int[] objects = [(code % 7) - 3, (code / 7 % 7) - 3, (code / 49) - 3];
            var hasCopy = objects.Where(static one => one != 0).CountBy(Math.Abs).Any(static same => same.Value > 1);
            string? result = null;
            if (!hasCopy && Record.Exception(() => result = Update(stored, MapOf(objects))) is not JsonException)
            {
                Assert.Equal(MapOf(objects, withX: true), result);
                accepted++;
            }
        }

        // With ids, every change in place is accepted.
        Assert.Equal(hasIds ? 8 : 1, accepted);

        string MapOf(int[] objects, bool withX = false)
        {
            var entries = from entry in objects.Index()
                          where entry.Item != 0
                          let id = hasIds ? $"'Id':{Math.Abs(entry.Item)}," : ""
                          let unknown = withX ? $",'X':{Math.Abs(entry.Item)}" : ""
                          select $"'k{entry.Index}':{{{id}'N':{entry.Item + 10}{unknown}}}";
            return $"{{'Map':{{{string.Join(',', entries)}}}}}";
        }
    }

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
    {
        var type = JsonDefaults.TypeOf<Item>(Sparse);
        var value = JsonSerializer.Deserialize(updated.Replace('\'', '"'), type)!;
        var (_, json) = JsonRoundTrip.Update(Bytes.FromUtf8(stored.Replace('\'', '"')).Span, _ => value, type);
        return json.ToString().Replace('"', '\'');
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
