using ActorEtcd.Members;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// An etcd database, as a restore reads it. Keys ascend, and every value is where the reader says. A part is a page without its
/// trailing zeros.
/// </summary>
internal sealed class BboltTarget : FuzzTarget
{
    private readonly TempDir _directory = new();

    public override int ShortRunInputs => 1000;

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        foreach (int entries in (int[])[30, 100, 500])
        {
            AppliedStore store = LogCommandTarget.RandomStore(random, entries);
            store.Apply();
            var state = new ActorEtcd.Apply.CapturedState(store.Store.View, store.Applier.CaptureState(), ActorEtcd.Log.RaftConfiguration.OfVoters(new MemberId(1)));
            byte[] file = Concat(BboltWriter.Plan(EtcdExport.Buckets(state, new Version(3, 6))).Blocks().Select(static block => block.ToArray()));
            yield return new("database", [.. file.Chunk(BboltFormat.PageSize).Select(static page => page.AsSpan().TrimEnd((byte)0).ToArray())]);
        }
    }

    public override byte[] Assemble(FuzzInput input)
    {
        byte[] file = new byte[input.Parts.Length * BboltFormat.PageSize];
        for (int index = 0; index < input.Parts.Length; index++)
        {
            Span<byte> page = file.AsSpan(index * BboltFormat.PageSize, BboltFormat.PageSize);
            input.Parts[index].AsSpan(0, Math.Min(page.Length, input.Parts[index].Length)).CopyTo(page);
            if (index < (int)BboltFormat.MetaPages)
            {
                Span<byte> meta = page[BboltFormat.PageHeaderSize..];
                BitConverter.GetBytes(BboltFormat.Checksum(meta)).CopyTo(meta[BboltFormat.MetaChecksumOffset..]);
            }
        }

        return file;
    }

    public override bool Check(string kind, byte[] bytes)
    {
        string path = Path.Combine(_directory.Path, "db");
        Overwrite(path, bytes);
        return Try<object, BboltCorruptedException>(() =>
        {
            using var database = EtcdDatabase.Open(path);
            foreach (string bucket in database.Buckets.Buckets)
            {
                Bytes? previous = null;
                foreach (BboltItem item in database.Buckets.Items(bucket))
                {
                    Assert.True(previous is not { } before || before < new Bytes(item.Key), "keys do not ascend");
                    Assert.True(bytes.AsSpan((int)item.Offset).StartsWith(item.Value.Span), "the value is not in the file");
                    previous = new Bytes(item.Key);
                }
            }

            return MemberTable.Of(7, database.Members).Members.Count + database.Records().Count();
        }) is not null;
    }

    public override void Dispose()
    {
        _directory.Dispose();
        base.Dispose();
    }
}
