using System.Reflection;
using System.Runtime.CompilerServices;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>What the compiler makes of records.</summary>
public sealed class RecordSpec
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // The text that the compiler makes of a record boxes every public property. It compiles with a span too, and throws
    // when a log names the message.
    [Fact]
    public void Records_whose_text_the_compiler_makes_show_no_span()
    {
        string[] found =
        [
            .. Product.Assemblies
                .SelectMany(static assembly => assembly.GetTypes())
                .Where(static type => type.GetMethod("PrintMembers", Members) is { } print
                    && print.IsDefined(typeof(CompilerGeneratedAttribute)))
                .SelectMany(static type => type.GetProperties(BindingFlags.Instance | BindingFlags.Public))
                .Where(static property => property.PropertyType.IsByRefLike)
                .Select(static property => $"{property.DeclaringType}.{property.Name}"),
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }
}
