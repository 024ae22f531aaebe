using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.Ctl.Commands;
using ActorEtcd.Host.Tools.Output;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Ctl;

public sealed class ExportFileSpec
{
    [Fact]
    public async Task Any_bytes_survive_in_keys_and_values()
    {
        string[] texts = ["\uFEFFé", "\u2028\"\\", "\uFFFD", "😀"];
        ByteString[] all =
        [
            .. Enumerable.Range(0, 256).Select(static one => ByteString.CopyFrom((byte)one))
                .Concat(texts.Select(ByteString.CopyFromUtf8))
                .Append(ByteString.CopyFrom(0xed, 0xa0, 0x80))
                .OrderBy(static bytes => new Bytes(bytes.Memory)),
        ];

        var read = await ReadAsync(Write([.. all.Select(static one => new KeyValue { Key = one, Value = one })]));

        Assert.Equal(all.Select(static one => new ExportFile.Entry(one, one, HasLease: false)), read);
    }

    [Fact]
    public async Task File_that_is_cut_off_at_any_byte_is_refused()
    {
        var file = Write(
            new() { Key = ByteString.CopyFromUtf8("é"), Lease = 26 },
            new() { Key = ByteString.CopyFrom(0xff), Value = ByteString.CopyFrom(0xfe) });
        Assert.Equal(
            """
            {"key":"é","value":"","lease":"000000000000001a"}
            {"key_base64":"/w==","value_base64":"/g=="}
            {"end":true,"revision":7,"keys":2}

            """,
            Encoding.UTF8.GetString(file));

        for (var length = 0; length < file.Length - 1; length++)
        {
            var refusal = await Assert.ThrowsAsync<CtlException>(() => ReadAsync(file[..length]));
            Assert.Contains("cut off", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("{'key':'a'}", "line 1: it needs either \"value\"")]
    [InlineData("{'key':'a','key_base64':'YQ==','value':''}", "it needs either \"key\"")]
    [InlineData("{'key':'a','value':'','ttl':5}", "no line of an export")]
    [InlineData("{'key':'a','key':'b','value':''}", "no line of an export")]
    [InlineData("{'key':'a','value':'\\ud800'}", "no line of an export")]
    [InlineData("{'key':'','value':''}", "empty")]
    [InlineData("{'key':'a','value':''} {'key':'a','value':''}", "line 2: its key is empty, repeated")]
    [InlineData("null", "not an object")]
    [InlineData("{'end':true,'keys':1}", "counts 1 keys")]
    [InlineData("{'end':true}", "line 2: it follows the last line")]
    public async Task Ambiguous_line_is_refused_with_its_cause(string lines, string cause)
    {
        var file = Encoding.UTF8.GetBytes((lines + "\n{'end':true}").Replace('\'', '"'));

        var refusal = await Assert.ThrowsAsync<CtlException>(() => ReadAsync(file));

        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    private static byte[] Write(params KeyValue[] entries)
    {
        using var file = new MemoryStream();
        var output = new CtlWriter(file);
        Array.ForEach(entries, entry => ExportFile.Write(output, entry));
        ExportFile.WriteEnd(output, revision: 7, entries.Length);
        output.Flush();
        return file.ToArray();
    }

    private static async Task<List<ExportFile.Entry>> ReadAsync(byte[] file)
        => await ExportFile.ReadAsync(new MemoryStream(file), CancellationToken.None).ToListAsync();
}
