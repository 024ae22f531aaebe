// The Cart sample, with the store in processes of its own. See docs/embedding/aspire.md.
var builder = DistributedApplication.CreateBuilder(args);
var etcd = builder.AddActorEtcd("etcd", members: 3);
foreach (var instance in Enumerable.Range(1, 3))
{
    builder.AddProject<Projects.Cart>($"cart-{instance}")
        .WithArgs($"--instance={instance}")
        .WithReference(etcd).WaitFor(etcd);
}

builder.AddProject<Projects.Cart>("gateway").WithHttpEndpoint(23800).WithReference(etcd).WaitFor(etcd);
builder.Build().Run();
