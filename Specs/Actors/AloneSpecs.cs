using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Actors;

[CollectionDefinition(AloneCollection.Name, DisableParallelization = true)]
public sealed class AloneSpecs;
