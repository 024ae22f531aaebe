using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

public sealed class RepairRetryBudgetSpec
{
    [Fact]
    public void Retries_end_at_the_limit_and_begin_anew_after_a_successful_read()
    {
        var budget = new RepairRetryBudget();
        Assert.Equal(RepairRetryBudget.TriesMax - 1, Retries());

        budget.Pass();

        Assert.Equal(RepairRetryBudget.TriesMax - 1, Retries());

        int Retries() => Enumerable.Range(0, 2 * RepairRetryBudget.TriesMax).Count(_ => budget.TryRetry());
    }
}
