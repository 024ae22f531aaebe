using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorEtcd.Host.Api.Json;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>
/// Generated edits by an old release, whose schema lacks some properties, are refused or store what the same edits by
/// the new release would. ACTOR_ETCD_SPECS_SEED replays a run.
/// </summary>
public sealed partial class JsonUpdateHistorySpec
{
    private static readonly string[] Optional = ["X", "Y", "Z"];

    /// <summary>None of these may be refused when it is the only edit.</summary>
    private static readonly Action<Document, Random>[] Ordinary =
    [
        static (old, random) => old.List[random.Next(old.List.Count)].N++,
        static (old, random) => old.List.Insert(random.Next(old.List.Count), new() { Id = -random.Next() }),
        static (old, random) => old.List.RemoveAt(random.Next(old.List.Count)),
        static (old, _) => old.List.Reverse(),
        static (old, _) => (old.A, old.List[0]) = (old.List[0], old.A),
        static (old, _) => (old.Map["a"], old.Map["b"]) = (old.Map["b"], old.Map["a"]),
        static (old, _) => old.Section = old.Section with { N = 1 },
        static (old, _) => (old.A.Part, old.List[0].Part) = (old.List[0].Part, old.A.Part),
    ];

    private static readonly Action<Document, Random>[] All =
    [
        .. Ordinary,
        static (old, _) => old.A = old.A with { N = 1 },
        static (old, _) => old.Map["a"] = old.Map["a"] with { N = 1 },
        static (old, _) => old.List[0].Part = old.List[0].Part with { N = 1 },
        static (old, random) => old.A = new() { Id = old.A.Id, N = random.Next() },
        static (old, _) => old.List[0] = old.List[0] with { N = 1 },
        static (old, random) => old.List[0] = new() { Id = -random.Next() },
        static (old, _) => old.List = [.. old.List.Select(static (item, at) => item with { Id = at })],
        static (old, _) => (old.A, old.Map["a"]) = (old.Map["a"] with { }, old.A with { }),
    ];

    public enum Scenario
    {
        OrdinaryEdit,
        AnyEdits,
        Replacement,
        OtherSpelling,
    }

    [Theory]
    [InlineData(Scenario.OrdinaryEdit, false)]
    [InlineData(Scenario.OrdinaryEdit, true)]
    [InlineData(Scenario.AnyEdits, false)]
    [InlineData(Scenario.AnyEdits, true)]
    [InlineData(Scenario.Replacement, false)]
    [InlineData(Scenario.Replacement, true)]
    [InlineData(Scenario.OtherSpelling, false)]
    [InlineData(Scenario.OtherSpelling, true)]
    public void Old_release_stores_what_the_new_one_would_or_is_refused(Scenario scenario, bool hasExtensionData)
    {
        var hasManyOutcomes = !hasExtensionData && scenario is Scenario.OrdinaryEdit or Scenario.AnyEdits;
        var cases = SpecEnvironment.Length(hasManyOutcomes ? 500 : 100, 1000);
        var seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        var schemas = Enumerable.Range(0, 16).Select(bits => OldSchema(bits, hasExtensionData)).ToArray();
        var current = Json.Default.Document;
        var refused = 0;
        for (var run = 0; run < cases; run++)
        {
            var (schema, editSeed) = (random.Next(schemas.Length), random.Next());
            var edits = scenario == Scenario.AnyEdits
                ? random.GetItems(All, random.Next(1, 4))
                : random.GetItems(Ordinary, 1);
            var stored = JsonSerializer.SerializeToUtf8Bytes(Generate(random), current);
            var isRespelled = scenario == Scenario.OtherSpelling && random.Next(2) == 0;
            var found = isRespelled ? Respell(stored, random) : stored;
            Bytes written;
            try
            {
                written = JsonRoundTrip.Update(found, Edit, schemas[schema]).Json;
            }
            catch (JsonException)
            {
                refused++;
                continue;
            }

            var expected = JsonSerializer.Serialize(Edit(JsonSerializer.Deserialize(stored, current)), current);
            var actual = JsonSerializer.Serialize(JsonSerializer.Deserialize(written.Span, current)!, current);
            var names = string.Join(',', edits.Select(static edit => Array.IndexOf(All, edit)));
            Assert.True(expected == actual, $"seed {seed}, schema {schema}, edits {names}:\n{expected}\n{actual}");

            Document Edit(Document? old)
            {
                var choices = new Random(editSeed);
                Array.ForEach(edits, edit => edit(old!, choices));
                if (scenario == Scenario.Replacement)
                {
                    var section = choices.Next(2) == 0 ? old!.Section : new();
                    return new() { Id = old!.Id + 1, Section = section, A = old.A, List = old.List, Map = old.Map };
                }

                return choices.Next(2) == 0 ? old! : old! with { };
            }
        }

        var refusedMax = scenario == Scenario.OrdinaryEdit ? 0 : cases * 3 / 4;
        Assert.True(refused <= refusedMax, $"seed {seed}: {refused} refusals");
    }

    /// <summary>Gives one property that every schema has the name that another naming policy might.</summary>
    private static byte[] Respell(byte[] stored, Random random)
    {
        var root = JsonNode.Parse(stored)!;
        JsonNode?[] owners = [root, root["Section"], root["List"]![0], root["Map"]!["a"], root["A"]!["Part"]];
        var owner = owners[random.Next(owners.Length)]!.AsObject();
        var name = owner.ContainsKey("Id") ? "Id" : "N";
        string[] spellings = name == "Id" ? ["id", "ID", "i_d", "I-D"] : ["n"];
        owner[spellings[random.Next(spellings.Length)]] = owner[name]?.DeepClone();
        owner.Remove(name);
        return JsonSerializer.SerializeToUtf8Bytes(root);
    }

    /// <summary>Three bits say which properties are missing, and one whether reflection is used.</summary>
    private static JsonTypeInfo<Document> OldSchema(int bits, bool hasExtensionData)
    {
        IJsonTypeInfoResolver resolver = bits < 8 ? Json.Default : new DefaultJsonTypeInfoResolver();
        var missing = Optional.Where((_, at) => (bits >> at) % 2 == 1).ToHashSet();
        return JsonDefaults.TypeOf<Document>(new() { TypeInfoResolver = resolver.WithAddedModifier(Remove) });

        void Remove(JsonTypeInfo type)
            => type.Properties.Where(one => one.IsExtensionData ? !hasExtensionData : missing.Contains(one.Name))
                .ToList().ForEach(one => type.Properties.Remove(one));
    }

    // Known values are often equal, and unknown ones are unique.
    private static Document Generate(Random random)
    {
        var (hasIds, id) = (random.Next(2) == 0, 0);
        return new()
        {
            Id = random.Next(3),
            A = Next(),
            Section = new() { Y = Unknown() },
            List = [.. Enumerable.Range(0, random.Next(4, 7)).Select(_ => Next())],
            Map = new() { ["a"] = Next(), ["b"] = Next() },
            X = Unknown(),
        };

        int? Unknown() => random.Next(4) == 0 ? null : random.Next();

        Item Next() => new()
        {
            Id = hasIds ? id++ : null,
            N = random.Next(2),
            Part = random.Next(2) == 0 ? new Part { Y = Unknown() } : new Special { Y = Unknown() },
            X = Unknown(),
            Z = random.Next(2) == 0 ? null : [new() { N = random.Next() }],
        };
    }

    private abstract record Extensible
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    private sealed record Document : Extensible
    {
        public int Id { get; set; }

        public int? X { get; set; }

        public required Section Section { get; set; }

        public required Item A { get; set; }

        public required List<Item> List { get; set; }

        public required Dictionary<string, Item> Map { get; set; }
    }

    private sealed record Section : Extensible
    {
        public int N { get; set; }

        public int? Y { get; set; }
    }

    private sealed record Item : Extensible
    {
        public int? Id { get; set; }

        public int N { get; set; }

        // A new object of the same type, id and place counts as a copy, so the oracle needs new ones to differ.
        public Part Part { get; set; } = new Fresh();

        public int? X { get; set; }

        public Part[]? Z { get; set; }
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Special), "special")]
    [JsonDerivedType(typeof(Fresh), "fresh")]
    private record Part : Extensible
    {
        public int? Y { get; set; }

        public int N { get; set; }
    }

    private sealed record Special : Part;

    private sealed record Fresh : Part;

    [JsonSerializable(typeof(Document))]
    private sealed partial class Json : JsonSerializerContext;
}
