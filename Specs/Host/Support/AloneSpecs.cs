using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Support;

[CollectionDefinition(AloneCollection.Name, DisableParallelization = true)]
public sealed class AloneSpecs;
