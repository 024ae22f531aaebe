using System.Text.RegularExpressions;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>The product creates files through <c>OwnerOnly</c>. BannedSymbols cannot distinguish opening a file from creating one.</summary>
public sealed partial class FileCreationSpec
{
    /// <summary>
    /// The server's log holds no values, and is often collected by another user. Standard input is already open. The
    /// Aspire package writes only peer URLs, and its members create their own directories.
    /// </summary>
    private static readonly string[] Exempt =
    [
        "Persistence/Primitives/Platform/OwnerOnly.cs", "Host/Samples/", "Host/Server/Observability/Logging/",
        "Host/Tools/Platform/StandardInput.cs", "Host/Aspire/ClusterFolder.cs",
    ];

    [Fact]
    public void Files_and_directories_are_created_in_one_place()
    {
        string[] found =
        [
            .. from folder in new[] { "Actors", "Host", "Persistence" }
               from file in Repository.Files(folder, ".cs")
               where !Exempt.Any(exempt => file.StartsWith(exempt, StringComparison.Ordinal))
               from call in Creation().Matches(Repository.Code(file))
               select $"{file}: {call.Value} may create something that other users can read; use OwnerOnly",
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [GeneratedRegex("""\b(File\.(Create|CreateText|OpenWrite|Write\w+|Append\w+|Copy)\(|Directory\.CreateDirectory\(|(File\.Open|File\.OpenHandle|new FileStream)\((?!\w+\)|[^;]*FileMode\.Open\b))""")]
    private static partial Regex Creation();
}
