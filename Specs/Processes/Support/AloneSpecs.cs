using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Support;

[CollectionDefinition(AloneCollection.Name, DisableParallelization = true)]
public sealed class AloneSpecs;
