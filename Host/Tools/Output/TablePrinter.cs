using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>The "table" format, supported only for member lists, endpoints and snapshot status.</summary>
internal sealed class TablePrinter(PrinterOptions options) : CtlPrinter("table", options)
{
    public override void Print(object response, params string[] details)
    {
        Draw(response is MemberListResponse members ? CtlRows.Of(members) : throw Unsupported());
    }

    public override void Health(IReadOnlyList<EndpointHealth> endpoints) => Draw(CtlRows.Of(endpoints));

    public override void Status(IReadOnlyList<(string Endpoint, StatusResponse Status)> endpoints)
        => Draw(CtlRows.Of(endpoints, Version));

    public override void HashKv(IReadOnlyList<(string Endpoint, HashKVResponse Hash)> endpoints)
        => Draw(CtlRows.Of(endpoints, Version));

    public override void Snapshot(IReadOnlyList<UtlField> fields)
        => Draw(new CtlTable([.. fields.Select(static field => field.Heading)], [[.. fields.Select(static field => field.Text)]]));

    private void Draw(CtlTable table) => Out.Write(table.Draw(Version.DrawsBoxes));
}
