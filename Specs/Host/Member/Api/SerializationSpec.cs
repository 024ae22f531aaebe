using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Text;
using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Host.Api;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Serialization;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>What the application API takes and returns, in the serializers that applications use.</summary>
public sealed class SerializationSpec(ContractStore.Embedded store) : IClassFixture<ContractStore.Embedded>
{
    private const string Default = "default";
    private const string Hyperion = "Hyperion";
    private const string TextJson = "System.Text.Json";

    private static readonly Type[] Results =
        [typeof(RangeResult), typeof(PutResult), typeof(DeleteRangeResult), typeof(TxnResult)];

    private byte _next;

    public static TheoryData<string> Serializers => [Default, Hyperion, TextJson];

    private Etcd Etcd => store.Instance.Etcd;

    [Theory]
    [Trait("Category", "Extended")]
    [MemberData(nameof(Serializers))]
    public void Every_data_type_survives_bare_and_nested(string serializer)
    {
        var types = ApiTypes().Where(static type => !type.IsAbstract && !type.IsEnum && !IsHandle(type)).ToList();
        Assert.Contains(typeof(MemberId), types);
        Assert.Contains(typeof(DeleteRangeResult), types);
        Assert.All(types, type =>
        {
            var value = Sample(type, depth: 0);
            AssertSurvives(serializer, value);
            AssertSurvives(serializer, Wrap(type, value));
            if (serializer != TextJson)
            {
                AssertSurvives(serializer, Wrap(typeof(object), value));
            }
        });
    }

    /// <summary>Hyperion stores fields in the order of their names, so any change breaks stored values.</summary>
    [Fact]
    public void Data_types_keep_their_released_fields()
    {
        const string Released = "Specs/Host/Member/Api/SerializedFields.txt";
        const BindingFlags All = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var present = ApiTypes()
            .Where(static type => !type.IsEnum && !IsHandle(type) && !type.IsAssignableTo(typeof(Exception)))
            .Select(static type => string.Join(
                ' ', type.GetFields(All).Select(NameOf).Order(StringComparer.Ordinal).Prepend($"{type.Name}:")))
            .Distinct();

        string[] changed = [.. present.Except(Repository.Read(Released).Split('\n')).Order(StringComparer.Ordinal)];

        Assert.True(changed is [], $"only a new type may be added to {Released}:\n{string.Join('\n', changed)}");

        static string NameOf(FieldInfo field) => field.Name.Replace("k__BackingField", "", StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public async Task Results_of_a_node_survive_and_carry_no_other_keys(string serializer)
    {
        await Etcd.Transaction().ThenPut("a", "1").ThenPut("b", "").ThenPut("large", new byte[100_000]).CommitAsync();
        var result = await Etcd.Transaction()
            .ThenGet("a")
            .ThenGet("missing")
            .ThenGet("missing")
            .ThenPut("c", "")
            .Then(new PutRequest("a", "2", PrevKv: true))
            .Then(new TxnRequest([], [new DeleteRangeRequest("b", PrevKv: true)], []))
            .CommitAsync();

        AssertSurvives(serializer, result);
        AssertSurvives(serializer, (await Etcd.GetAsync("c"))!);
        AssertSurvives(serializer, await Etcd.RangeAsync(EtcdRange.All));
        AssertSurvives(serializer, (await Etcd.GetJsonEntryAsync<long>("a"))!);
        AssertSurvives(serializer, await Etcd.MembersAsync());
        Assert.InRange(Write(serializer, result).Length, 1, 10_000);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public async Task Live_handles_refuse(string serializer)
    {
        await using var held = await Etcd.LockAsync("lock", TimeSpan.FromHours(1));
        await using var lease = await Etcd.GrantLeaseAsync(TimeSpan.FromHours(1));
        object[] handles = [Etcd, held, lease, Etcd.Transaction()];
        Assert.All(ApiTypes().Where(IsHandle).Except([typeof(RemoteEtcd)]), type =>
        {
            var handle = handles.Single(type.IsInstanceOfType);
            Assert.All([handle, Wrap(type, handle)], message => Assert.Contains(
                "its own process", $"{Record.Exception(() => Write(serializer, message))}", StringComparison.Ordinal));
        });
    }

    [Theory]
    [InlineData(Default)]
    [InlineData(Hyperion)]
    public void Failures_keep_their_error_and_reason(string serializer)
    {
        var refusal = new EtcdException(EtcdError.NoSpace, "full: yes");
        var copy = (EtcdException)Copy(serializer, refusal);
        Assert.Equal((refusal.Error, refusal.Message), (copy.Error, copy.Message));
        Assert.False(copy.MayHaveBeenApplied);
        copy = (EtcdException)Copy(serializer, refusal.WithUnknownOutcome());
        Assert.Equal((EtcdError.NoSpace, true), (copy.Error, copy.MayHaveBeenApplied));
        Assert.Equal("why", ((NodeFailedException)Copy(serializer, new NodeFailedException("why"))).Message);
    }

    [Fact]
    public void Dictionary_in_the_default_serializer_keeps_text_keys_and_refuses_binary_ones()
    {
        var values = new Dictionary<Bytes, string> { ["é"] = "text" };
        Assert.Equal(values, (Dictionary<Bytes, string>)Copy(Default, values));

        values[new byte[] { 0xff }] = "binary";
        Assert.Contains("not UTF-8", $"{Record.Exception(() => Write(Default, values))}", StringComparison.Ordinal);
    }

    [Fact]
    public void Entry_that_release_0_3_0_stored_still_loads()
    {
        const string Json = """
            {"$id":"1",
            "$type":"ActorEtcd.Client.EtcdEntry, ActorEtcd.Member",
            "Value":{"$id":"2",
            "$type":"ActorEtcd.Bytes, ActorEtcd.Core",
            "Memory":{"$id":"3",
            "$type":"System.ReadOnlyMemory`1[[System.Byte, System.Private.CoreLib]], System.Private.CoreLib",
            "Length":{"$":"I2"}},
            "Length":{"$":"I2"}},"CreateRevision":2,"ModRevision":3,"Version":4,
            "Lease":{"$id":"4",
            "$type":"ActorEtcd.LeaseId, ActorEtcd.Core",
            "Value":5}}
            """;
        const string Binary = """
            +ywAAABBY3RvckV0Y2QuQ2xpZW50LkV0Y2RFbnRyeSwgQWN0b3JFdGNkLk1lbWJlcgYfAAAAPENyZWF0ZVJldmlzaW9uPmtfX0JhY2tpbmdG
            aWVsZBQAAAA8S2V5PmtfX0JhY2tpbmdGaWVsZBYAAAA8TGVhc2U+a19fQmFja2luZ0ZpZWxkHAAAADxNb2RSZXZpc2lvbj5rX19CYWNraW5n
            RmllbGQWAAAAPFZhbHVlPmtfX0JhY2tpbmdGaWVsZBgAAAA8VmVyc2lvbj5rX19CYWNraW5nRmllbGQCAgAAAAAAAAD7HwAAAEFjdG9yRXRj
            ZC5CeXRlcywgQWN0b3JFdGNkLkNvcmUBBwAAAF9tZW1vcnn7ZAAAAFN5c3RlbS5SZWFkT25seU1lbW9yeWAxW1tTeXN0ZW0uQnl0ZSwgU3lz
            dGVtLlByaXZhdGUuQ29yZUxpYiwlY29yZSVdXSwgU3lzdGVtLlByaXZhdGUuQ29yZUxpYiwlY29yZSUDBgAAAF9pbmRleAcAAABfbGVuZ3Ro
            BwAAAF9vYmplY3QIAAAAAAgAAAAAAPshAAAAQWN0b3JFdGNkLkxlYXNlSWQsIEFjdG9yRXRjZC5Db3JlARYAAAA8VmFsdWU+a19fQmFja2lu
            Z0ZpZWxkAgUAAAAAAAAAAgMAAAAAAAAA/gEA/gIACAAAAAAIAgAAAAkCAAAAMzUCBAAAAAAAAAA=
            """;
        var entry = new EtcdEntry("", "35", 2, 3, 4, new LeaseId(5));
        Assert.Equal(entry with { Value = "" }, Of(Default).FromBinary<object>(Encoding.UTF8.GetBytes(Json)));
        Assert.Equal(entry, Of(Hyperion).FromBinary<object>(Convert.FromBase64String(Binary)));
    }

    [Fact]
    public void Entry_with_the_assembly_name_of_release_0_1_0_still_loads()
    {
        const string Json = """
            {"$type":"ActorEtcd.Client.EtcdEntry, ActorEtcd.Actors",
            "Value":{"$type":"ActorEtcd.Bytes, ActorEtcd.Actors"},"CreateRevision":2,"ModRevision":3,"Version":4,
            "Lease":{"$type":"ActorEtcd.LeaseId, ActorEtcd.Actors","Value":5}}
            """;
        _ = new EtcdExtension();

        var entry = Of(Default).FromBinary<object>(Encoding.UTF8.GetBytes(Json));

        Assert.Equal(new EtcdEntry("", "", 2, 3, 4, new LeaseId(5)), entry);
        Assert.Equal(typeof(MemberId), Type.GetType("ActorEtcd.MemberId, ActorEtcd.Actors"));
    }

    [Fact]
    public void Data_types_resolve_by_the_assemblies_that_release_0_8_0_stored()
    {
        Type[] later = [typeof(EtcdPage), typeof(EtcdStatus)];
        Assert.All(ApiTypes().Where(static type => !IsHandle(type) && !type.IsGenericType).Except(later), static type =>
        {
            var former = type.Namespace == "ActorEtcd.Client" ? "ActorEtcd.Member" : "ActorEtcd.Core";
            Assert.True(type.IsAbstract || type == Type.GetType($"{type.FullName}, {former}"), $"forward {type}");
        });
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Client_without_an_actor_system_refuses(string serializer)
    {
        using var client = new RemoteEtcd($"http://127.0.0.1:{FreePorts.Next()}");
        Assert.ThrowsAny<Exception>(() => Write(serializer, client));
    }

    private static bool IsHandle(Type type) => type.IsInterface || type.IsAssignableTo(typeof(ILiveHandle));

    private static IEnumerable<Type> CasesOf(Type type)
        => type == typeof(OpResult) ? Results : type.Assembly.GetExportedTypes().Where(one => one.BaseType == type);

    /// <summary>The product's types in the signatures of the API, transitively, without the low-level node.</summary>
    private static HashSet<Type> ApiTypes()
    {
        HashSet<Type> found = [];
        Array.ForEach([typeof(Etcd), typeof(EtcdExtensions), typeof(EtcdWatchEnded), typeof(EtcdNodeFailed)], Visit);
        return found;

        void Visit(Type type)
        {
            Array.ForEach(type.GenericTypeArguments, Visit);
            var isOurs = type.FullName?.StartsWith("ActorEtcd.", StringComparison.Ordinal) == true && !type.IsByRef;
            if (isOurs && type != typeof(EtcdNode) && type != typeof(RaftCommand) && found.Add(type))
            {
                var used = type.GetMethods().SelectMany(static method => method.GetParameters()
                    .Select(static parameter => parameter.ParameterType)
                    .Append(method.ReturnType));
                used.Concat(CasesOf(type)).ToList().ForEach(Visit);
            }
        }
    }

    private static object Wrap(Type type, object value)
        => Activator.CreateInstance(typeof(Envelope<>).MakeGenericType(type), value, value)!;

    private static string Describe(object? value) => value switch
    {
        null or string or Enum or bool or long or ulong => $"{value ?? "null"}",
        Bytes bytes => Convert.ToHexString(bytes.Span),
        ReadOnlyMemory<byte> memory => Convert.ToHexString(memory.Span),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
        _ => value.GetType().Name + Describe(value.GetType()
            .GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .OrderBy(static property => property.Name, StringComparer.Ordinal)
            .Select(property => property.GetValue(value))),
    };

    /// <summary>A value in which no member has its default, and no bytes are valid UTF-8.</summary>
    private object Sample(Type type, int depth)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        _next++;

        // Also a valid key-value record.
        ReadOnlyMemory<byte> bytes = new byte[] { 0x0a, 2, 0xff, _next };
        object[] leaves = [true, long.MaxValue - _next, ulong.MaxValue - _next, $"é{_next}", bytes, new Bytes(bytes)];
        if ((type.IsEnum ? Enum.ToObject(type, 2) : Array.Find(leaves, type.IsInstanceOfType)) is { } leaf)
        {
            return leaf;
        }

        if (type.GenericTypeArguments is [var item])
        {
            var cases = depth > 1 ? [] : item.IsAbstract ? CasesOf(item) : [item, item];
            return cases.Aggregate(
                type.GetField(nameof(ImmutableArray<>.Empty))!.GetValue(null)!,
                (array, one) => type.GetMethod(nameof(ImmutableArray<>.Add))!.Invoke(array, [Sample(one, depth + 1)])!);
        }

        var constructor = type.GetConstructors().Single();
        var value = constructor.Invoke([.. constructor.GetParameters().Select(p => Sample(p.ParameterType, depth))]);
        foreach (var property in type.GetProperties().Where(static property => property.CanWrite))
        {
            property.SetValue(value, Sample(property.PropertyType, depth));
        }

        return value;
    }

    private void AssertSurvives(string serializer, object value)
        => Assert.Equal(Describe(value), Describe(Copy(serializer, value)));

    private Serializer Of(string serializer) => serializer == Default
        ? store.Instance.System.Serialization.FindSerializerForType(typeof(object))
        : new HyperionSerializer((ExtendedActorSystem)store.Instance.System);

    private byte[] Write(string serializer, object value)
        => serializer == TextJson ? JsonSerializer.SerializeToUtf8Bytes(value) : Of(serializer).ToBinary(value);

    private object Copy(string serializer, object value) => serializer == TextJson
        ? JsonSerializer.Deserialize(Write(serializer, value), value.GetType())!
        : Of(serializer).FromBinary<object>(Write(serializer, value));

    public sealed record Envelope<T>(T First, T Second);
}
