// With --name this is one instance of the box office; without, it launches them all. See docs/embedding/sample.md.
using ActorEtcd.Client;
using ActorEtcd.Samples.BoxOffice;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var options = new ConfigurationBuilder().AddCommandLine(args).Build();
var builder = Host.CreateEmptyApplicationBuilder(settings: null);
if (options["name"] is { } name)
{
    builder.Services.AddAkka("box-office", akka => akka
        .AddHocon("akka { loglevel = ERROR, stdout-loglevel = ERROR }", HoconAddMode.Prepend)
        .WithBoxOffice(name, options.GetValue<int>("management-port"), options.GetValue<int>("instances"))
        .WithEtcd(etcd =>
        {
            // Only this differs between a client-only instance and a member.
            if (options["endpoints"] is { } endpoints)
            {
                etcd.Endpoints = endpoints;
                return;
            }

            etcd.Name = name;
            etcd.DataDirectory = options["data"];
            etcd.InitialCluster = options["initial-cluster"];
            etcd.ClientUrls = options["client-urls"];
        }));
    builder.AddBoxOffice();
    builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<Customer>(services, name));
}
else
{
    builder.Services.AddHostedService(_ => new Launcher(options));
}

builder.Build().Run();
