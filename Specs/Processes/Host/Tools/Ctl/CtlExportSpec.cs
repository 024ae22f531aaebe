using System.Text;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>export, import and events. The JSON here has apostrophes for quotes.</summary>
public sealed class CtlExportSpec : IAsyncLifetime
{
    private const string Two = "{'key':'k/a','value':'1'}\n{'key':'k/b','value':'2'}\n{'end':true}\n";

    private SingleServer _server = null!;

    private string Endpoints => $"--endpoints={_server.Process.Endpoint}";

    public async Task InitializeAsync() => _server = await SingleServer.StartAsync(ServerKind.ActorEtcd);

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Many_keys_come_back_at_one_revision_and_a_partial_import_is_completed()
    {
        var lines = Enumerable.Range(1000, 2500).Select(static n => $"{{'key':'k/{n}','value_base64':'/w=='}}\n");
        var all = string.Concat(lines);

        var cut = await ImportAsync(all);
        Assert.Equal((3, ""), (cut.ExitCode, await KeysAsync()));
        (await ImportAsync(string.Concat(lines.Where(static (_, at) => at % 5 == 0)) + "{'end':true}")).Succeeded();
        var rest = await ImportAsync(all + "{'end':true}");
        Assert.Equal("2000 missing, 0 with another value (~), 500 equal\nWrote 2000 keys.", rest.Succeeded());

        // The output is first written after 64 KiB, and so before the last page is read.
        await CtlAsync("put", "k0", "outside");
        var export = await InterruptedAsync("", ["export", "k/"], ["del", "k/3499"]);
        Assert.StartsWith(all + "{'end':true,'revision':", export.Output.Replace('"', '\''), StringComparison.Ordinal);
        Assert.EndsWith("Wrote 1 keys.", (await ImportAsync(export.Output)).Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_value_is_listed_and_overwritten_only_when_asked()
    {
        await CtlAsync("put", "k/a", "mine");

        var refused = await ImportAsync(Two);
        Assert.Equal(1, refused.ExitCode);
        Assert.StartsWith("~ \"k/a\" \"mine\" -> \"1\"\n1 missing, 1 with", refused.Output, StringComparison.Ordinal);
        (await ImportAsync(Two, "--overwrite", "--dry-run")).Succeeded();
        Assert.Equal("k/a mine", await KeysAsync());

        (await ImportAsync(Two, "--keep-existing")).Succeeded();
        Assert.Equal("k/a mine k/b 2", await KeysAsync());
        (await ImportAsync(Two, "--overwrite")).Succeeded();
        Assert.Equal("k/a 1 k/b 2", await KeysAsync());
    }

    [Fact]
    public async Task Change_after_the_comparison_is_not_overwritten()
    {
        await CtlAsync("put", "k/a", "old");

        var import = await InterruptedAsync(Two, ["import", "-", "--overwrite"], ["put", "k/a", "new"]);

        Assert.Equal((1, "k/a new k/b 2"), (import.ExitCode, await KeysAsync()));
        Assert.Contains("\"k/a\" was not written: it was changed", import.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_with_a_lease_is_exported_but_neither_imported_nor_overwritten()
    {
        var lease = (await CtlAsync("lease", "grant", "3600")).Split(' ')[1];
        await CtlAsync("put", "k/a", "held", $"--lease={lease}");
        var export = await CtlAsync("export", "");
        Assert.Contains($"\"lease\":\"{lease}\"", export, StringComparison.Ordinal);

        Assert.Equal((1, "k/a held k/b 2"), ((await ImportAsync(Two, "--overwrite")).ExitCode, await KeysAsync()));
        await CtlAsync("lease", "revoke", lease);
        Assert.Contains("1 skipped", (await ImportAsync(export)).Succeeded(), StringComparison.Ordinal);
        Assert.Equal("k/b 2", await KeysAsync());
    }

    [Fact]
    public async Task Journal_is_printed_as_events_and_is_not_imported()
    {
        var stored = new StoredEvent(DateTime.UnixEpoch.Ticks, "", ["a b"], new(1, "Sold", "{}"u8.ToArray()));
        var binary = stored with { Manifest = "v2", Tags = [], Payload = new(-5, "", [0xff]) };
        var record = new EventRecord(Last: 3, Bucket: 0, "writer", [stored, stored, binary]).Encode();
        var key = new KeyLayout("/akka/persistence/").Record(KeyLayout.RecordName("cart/1", 3, record.Length));
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(record) };
        await _server.Channel.UnaryAsync(EtcdMethods.Put, put);

        Assert.Equal(
            "{'sequence_nr':2,'time':'1970-01-01T00:00:00Z','tags':['a b'],'serializer':1,'manifest':'Sold',"
            + "'payload':'{}'}\n{'sequence_nr':3,'time':'1970-01-01T00:00:00Z','tags':[],'adapter_manifest':'v2',"
            + "'serializer':-5,'manifest':'','payload_base64':'/w=='}",
            (await CtlAsync("events", "cart/1", "--from=2")).Replace('"', '\''));
        Assert.Equal("", await CtlAsync("events", "cart"));
        var shown = Repository.Read("Specs/Dashboard/journal.spec.js")
            .Replace("'\n  + '", "", StringComparison.Ordinal);
        Assert.Contains(Convert.ToBase64String(record), shown, StringComparison.Ordinal);
        var import = await ImportAsync(await CtlAsync("export", "/akka/"));
        Assert.Contains("belongs to a journal", import.Errors, StringComparison.Ordinal);
    }

    private async Task<string> CtlAsync(params string[] words)
        => (await CtlRun.RunAsync([Endpoints, .. words])).Succeeded();

    private async Task<string> KeysAsync() => (await CtlAsync("get", "k/", "--prefix")).Replace('\n', ' ');

    private Task<EtcdctlResult> ImportAsync(string file, params string[] flags)
        => CtlRun.RunAsync([Endpoints, "import", "-", .. flags], file.Replace('\'', '"'));

    /// <summary>Runs another command when the first one begins to print.</summary>
    private async Task<EtcdctlResult> InterruptedAsync(string input, string[] words, string[] other)
    {
        using var output = new NotifyingStream(() => Task.Run(() => CtlAsync(other)).Wait());
        using var errors = new MemoryStream();
        var exitCode = await CtlTool.RunAsync([Endpoints, "--command-timeout=60s", .. words], new CtlConsole
        {
            In = new MemoryStream(Encoding.UTF8.GetBytes(input.Replace('\'', '"'))),
            Out = new(output),
            Error = new(errors),
            Environment = new Dictionary<string, string>(),
        });
        return new(exitCode, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(errors.ToArray()));
    }

    private sealed class NotifyingStream(Action atFirstBytes) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            if (Length == 0 && count > 0)
            {
                atFirstBytes();
            }

            base.Write(buffer, offset, count);
        }
    }
}
