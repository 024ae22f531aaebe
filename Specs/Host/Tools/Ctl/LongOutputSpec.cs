using System.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.Output;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Ctl;

public sealed class LongOutputSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Long_json_is_written_in_pieces_that_make_one_line(bool isTerminal)
    {
        var range = new RangeResponse { Count = 2000 };
        range.Kvs.AddRange(Enumerable.Range(1, 2000).Select(static version
            => new KeyValue { Version = version, Value = ByteString.CopyFrom(new byte[999]) }));
        using var stream = new MeasuredStream();
        var output = new CtlWriter(stream, isTerminal);

        output.Write("before ");
        CtlPrinter.Of("json", new(output, output, CtlVersion.Parse(CtlVersion.Default), IsHex: false)).Print(range);
        output.Flush();

        var kvs = range.Kvs.Select(static kv => $$"""{"version":{{kv.Version}},"value":"{{kv.Value.ToBase64()}}"}""");
        var expected = $$"""before {"kvs":[{{string.Join(',', kvs)}}],"count":2000}""" + "\n";
        Assert.Equal(expected, Encoding.UTF8.GetString(stream.ToArray()));
        Assert.InRange(stream.LargestWrite, 1, expected.Length / 10);
    }

    private sealed class MeasuredStream : MemoryStream
    {
        public int LargestWrite { get; private set; }

        // A derived stream's other overloads end here.
        public override void Write(byte[] buffer, int offset, int count)
        {
            LargestWrite = Math.Max(LargestWrite, count);
            base.Write(buffer, offset, count);
        }
    }
}
