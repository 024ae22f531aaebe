using System.Text.RegularExpressions;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Keeps what differs between operating systems in the folders that <c>docs/internals/modules.md</c> lists.</summary>
public sealed partial class PlatformSeamSpec
{
    private static readonly string[] Seam = ["Persistence/Primitives/Platform/", "Host/Client/Tls/Platform/", "Host/Tools/Platform/"];

    [Fact]
    public void Platform_calls_stay_in_the_platform_folders()
    {
        string[] found =
        [
            .. from folder in new[] { "Actors", "Host", "Persistence" }
               from file in Repository.Files(folder, ".cs")
               where !file.StartsWith("Host/Samples/", StringComparison.Ordinal) && !Seam.Any(seam => file.StartsWith(seam, StringComparison.Ordinal))
               from call in PlatformCall().Matches(Repository.Read(file))
               select $"{file}: {call.Value} belongs in {Seam[0]}, with a portable alternative",
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [GeneratedRegex("""\b(LibraryImport|DllImport|NativeLibrary|OperatingSystem\.Is|IsOSPlatform|OSVersion|UnixFileMode|[GS]etRawSocketOption|MemoryMappedFile)|"/(proc|sys|dev)[/"]""")]
    private static partial Regex PlatformCall();
}
