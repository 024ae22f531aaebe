using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Messages;
using Xunit;
using Fault = ActorEtcd.Specs.Host.Member.Standby.Promotion.PromotionModel.Fault;
using Run = ActorEtcd.Specs.Host.Member.Standby.Promotion.PromotionModel.Run;

namespace ActorEtcd.Specs.Host.Member.Standby.Promotion;

/// <summary>The order of a promotion's steps. <see cref="PromotionModel"/> checks after each that at most one side is writable.</summary>
public sealed class PromoterSpec
{
    private const int StepsMax = 24;

    private static readonly Fault[] Faults = [Fault.RequestLost, Fault.ResponseLost, Fault.RequestDelayed, Fault.KilledBefore, Fault.KilledAfter];

    private static IEnumerable<(int Step, Fault Fault)> EveryFault => Enumerable.Range(0, StepsMax).SelectMany(static step => Faults.Select(fault => (step, fault)));

    [Fact]
    public async Task Promotion_without_faults_warns_first_and_has_fewer_steps_than_these_specs_fail()
    {
        var model = new PromotionModel();
        var run = new Run(model, StepsMax);

        Assert.Null(await run.PromoteAsync());

        Assert.False(run.ReachedFault);
        Assert.True(model.IsStandbyWritable);
        int warning = model.Output.FindIndex(static line => line.Contains("v2 keys", StringComparison.Ordinal) && line.Contains("simple tokens", StringComparison.Ordinal));
        Assert.InRange(warning, 0, model.Output.FindIndex(static line => line.StartsWith("Fencing", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Promotion_that_fails_at_any_step_can_be_finished_or_undone(bool finishes)
    {
        foreach (var (step, fault) in EveryFault)
        {
            var model = new PromotionModel();
            string? error = await new Run(model, step, fault).PromoteAsync();
            if (error is not (null or "killed") && step > 0)
            {
                Assert.EndsWith(model.State.Advice, error, StringComparison.Ordinal);
            }

            await RecoverAsync(model, finishes);
        }
    }

    [Fact]
    public async Task Failure_before_the_operator_is_asked_to_stop_the_source_gives_the_source_back()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            var model = new PromotionModel();
            await new Run(model, step, Fault.ResponseLost).PromoteAsync();
            Assert.True(!model.IsSourceRunning || (model.IsSourceWritable && model.Alarms.Count == 0), $"step {step}");
        }
    }

    [Fact]
    public async Task Delayed_request_that_arrives_at_any_step_of_the_next_attempt_does_no_harm()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            for (int arrival = 0; arrival < StepsMax; arrival++)
            {
                var model = new PromotionModel();
                await new Run(model, step, Fault.RequestDelayed).PromoteAsync();
                await new Run(model, arrival) { Meanwhile = () => Task.Run(model.DeliverDelayed) }.PromoteAsync();
                await RecoverAsync(model, finishes: true);
            }
        }
    }

    [Fact]
    public async Task Delayed_step_of_an_abort_does_not_lift_the_fence_of_the_next_attempt()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            var model = await DrainedAsync();
            await new Run(model, step, Fault.RequestDelayed).AbortAsync();
            Assert.Null(await new Run(model).AbortAsync());
            Assert.Null(await new Run(model).PromoteAsync());
            model.IsSourceRunning = true;
            model.DeliverDelayed();
            Assert.False(model.IsSourceWritable);
        }
    }

    [Fact]
    public async Task Abort_that_fails_at_any_step_can_be_repeated_also_after_an_unfinished_force()
    {
        foreach (var (step, fault) in EveryFault)
        {
            var model = await DrainedAsync();
            var forced = new Run(model) { AtStopRequest = static () => throw new PromotionModel.KilledException() };
            forced.Options.Force = true;
            await forced.PromoteAsync();
            Assert.Equal(4, model.Alarms.Count);

            await new Run(model, step, fault).AbortAsync();

            await RecoverAsync(model, finishes: false);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_of_a_standby_neither_lifts_nor_adopts_the_fence_of_a_later_attempt(bool isCopiedDuringAnEarlierOne)
    {
        var original = isCopiedDuringAnEarlierOne ? await DrainedAsync() : new PromotionModel();
        var copy = await original.CopyBeforeAsync(async () =>
        {
            Assert.Null(await new Run(original).AbortAsync());
            Assert.Null(await new Run(original).PromoteAsync());
        });

        Assert.Contains("has no record of", await new Run(copy).PromoteAsync(), StringComparison.Ordinal);
        Assert.Contains("has no record of", await new Run(copy).AbortAsync(), StringComparison.Ordinal);
        Assert.True(original.Alarms.SetEquals(copy.Alarms));

        var forced = new Run(copy);
        forced.Options.Force = true;
        Assert.Null(await forced.PromoteAsync());
        Assert.Contains("may be lost", copy.Output[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0\nhttp://source", 0)]
    [InlineData("17\nhttp://source", 17)]
    public void Attempt_that_release_0_2_0_has_noted_is_recorded(string note, long drained)
    {
        var state = StandbyCluster.StateOf(new StandbyState(StandbyPhase.Promoting, 1) { Attempt = 5, Note = note });

        Assert.Equal((drained, "http://source", 5UL), (state.Drained, Assert.Single(state.SourceUrls), Assert.Single(state.Recorded)));
    }

    [Fact]
    public async Task Second_operator_at_any_step_of_a_promotion_leaves_at_most_one_side_writable()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            for (int killed = 0; killed < StepsMax; killed++)
            {
                foreach (bool aborts in new[] { true, false })
                {
                    var model = new PromotionModel();
                    var second = new Run(model, killed, Fault.KilledAfter);
                    Task OtherAsync()
                    {
                        model.IsSourceRunning |= aborts;
                        return aborts ? second.AbortAsync() : second.PromoteAsync();
                    }

                    var first = new Run(model, step) { Meanwhile = OtherAsync };
                    first.Options.ClientsCutOff = true;
                    await first.PromoteAsync();
                    await RecoverAsync(model, finishes: false);
                }
            }
        }
    }

    [Fact]
    public async Task Promotion_at_any_step_of_an_abort_keeps_its_fence()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            for (int killed = 0; killed < StepsMax; killed++)
            {
                foreach (var model in new[] { new PromotionModel(), await DrainedAsync() })
                {
                    var promotion = new Run(model, killed, Fault.KilledAfter) { AtStopRequest = static () => { } };
                    promotion.Options.ClientsCutOff = true;
                    await new Run(model, step) { Meanwhile = promotion.PromoteAsync }.AbortAsync();
                    Assert.False(model.State.Drained > 0 && model.IsSourceWritable);
                    await RecoverAsync(model, finishes: false);
                }
            }
        }
    }

    [Fact]
    public async Task Source_that_stops_before_the_drain_is_recorded_blocks_the_promotion()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            var model = new PromotionModel();
            await new Run(model, step, Fault.KilledBefore).PromoteAsync();
            model.IsSourceRunning = false;
            bool isDrained = model.State.Drained > 0;

            await new Run(model).PromoteAsync();

            Assert.Equal(isDrained, model.IsStandbyWritable);
        }
    }

    [Fact]
    public async Task Abort_with_a_stopped_source_keeps_the_drain()
    {
        var model = await DrainedAsync();
        model.IsSourceRunning = false;

        Assert.Contains("start the source", await new Run(model).AbortAsync(), StringComparison.Ordinal);

        Assert.Null(await new Run(model).PromoteAsync());
    }

    [Fact]
    public async Task Fence_that_is_disarmed_during_the_wait_ends_the_attempt()
    {
        var model = new PromotionModel();

        string? error = await new Run(model) { AtStopRequest = () => Disarm(model) }.PromoteAsync();

        Assert.Contains("do not stop it", error, StringComparison.Ordinal);
        Assert.Equal(StandbyPhase.Following, model.State.Phase);
    }

    [Fact]
    public async Task Fence_that_is_disarmed_between_runs_is_raised_again()
    {
        var model = await DrainedAsync();
        Disarm(model);

        Assert.Null(await new Run(model).PromoteAsync());
    }

    [Fact]
    public async Task Quota_alarm_behind_the_fence_does_not_lift_it()
        => Assert.Null(await new Run(new PromotionModel { FillsQuota = true }).PromoteAsync());

    [Fact]
    public async Task Alarms_of_others_block_a_promotion_and_survive_an_abort()
    {
        var model = await DrainedAsync();
        var other = new PromotionModel();
        foreach (var alarm in model.Alarms.Append(new AlarmMember(new MemberId(7), AlarmType.NoSpace)))
        {
            other.SetAlarm(alarm, isActive: true);
        }

        string? error = await new Run(other) { Id = 43 }.PromoteAsync();
        await new Run(other) { Id = 43 }.AbortAsync();

        Assert.Contains("another standby has fenced", error, StringComparison.Ordinal);
        Assert.Contains("memberID:7 alarm:NOSPACE", error, StringComparison.Ordinal);
        Assert.Equal(3, other.Alarms.Count);
    }

    [Theory]
    [InlineData(true, "No v3 write was lost. The source is fenced")]
    [InlineData(false, "may be lost. Treat the source as NOT fenced")]
    public async Task Force_raises_the_revision_unless_the_source_can_be_drained(bool isRunning, string outcome)
    {
        var model = new PromotionModel { IsSourceRunning = isRunning };
        var run = new Run(model) { AtStopRequest = static () => { } };
        run.Options.Force = true;

        Assert.Null(await run.PromoteAsync());

        Assert.Contains(outcome, model.Output[^1], StringComparison.Ordinal);
        Assert.Equal(isRunning ? model.SourceRevision : 1005, model.StandbyRevision);
        Assert.False(model.IsSourceWritable);
    }

    [Fact]
    public async Task Force_raises_the_revision_above_that_of_a_source_which_was_restored()
    {
        var model = new PromotionModel { IsSourceRunning = false };
        var run = new Run(model) { AtStopRequest = static () => { }, HighestSourceRevision = 3024 };
        run.Options.Force = true;

        Assert.Null(await run.PromoteAsync());

        Assert.Equal(4024, model.StandbyRevision);
    }

    [Fact]
    public async Task Force_of_a_diverged_standby_raises_the_revision_above_that_of_a_second_restore()
    {
        var model = new PromotionModel { State = new(StandbyPhase.Diverged, 0, 0, []), SourceRevision = 3024 };
        var run = new Run(model) { AtConfirmation = () => model.IsSourceRunning = false, HighestSourceRevision = 1010 };
        run.Options.Force = true;

        Assert.Null(await run.PromoteAsync());

        Assert.InRange(model.StandbyRevision, model.SourceRevision + 900, long.MaxValue);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Force_names_a_full_quota_before_the_confirmation_and_at_its_end(bool isRunning)
    {
        var model = new PromotionModel { IsSourceRunning = isRunning, IsStandbyFull = true };
        string confirmed = "";
        var run = new Run(model) { AtStopRequest = static () => { }, AtConfirmation = () => confirmed = string.Concat(model.Output) };
        run.Options.Force = true;

        Assert.Null(await run.PromoteAsync());

        Assert.All([confirmed, model.Output[^1]], static text => Assert.Contains("fills the quota", text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Detachment_claims_writes_only_without_obstacles_and_warns_of_a_shared_jwt_key(bool isFull)
    {
        string said = await Detachment.RunAsync(new Run(new PromotionModel { IsStandbyFull = isFull }), CancellationToken.None);

        Assert.Equal((!isFull, isFull), (said.Contains("accepts writes", StringComparison.Ordinal), said.Contains("fills the quota", StringComparison.Ordinal)));
        Assert.Contains("JWT key of its own", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Force_claims_no_loss_only_with_the_users_that_the_source_had_at_its_fence()
    {
        for (int step = 0; step < StepsMax; step++)
        {
            var model = new PromotionModel();
            var run = new Run(model, step) { Meanwhile = () => Task.FromResult(model.SourceUsers += model.IsSourceWritable ? 1 : 0) };
            run.Options.Force = true;

            Assert.Null(await run.PromoteAsync());

            Assert.Contains(model.StandbyUsers == model.SourceUsers ? "No v3 write was lost" : "passwords may be missing", model.Output[^1], StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Force_copies_no_users_from_behind_an_earlier_fence_and_says_so()
    {
        var model = await DrainedAsync();
        model.SourceUsers++;
        var run = new Run(model);
        run.Options.Force = true;

        Assert.Null(await run.PromoteAsync());

        Assert.NotEqual(model.SourceUsers, model.StandbyUsers);
        Assert.Contains("passwords may be missing", model.Output[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Force_after_a_drain_that_was_disarmed_claims_no_fence()
    {
        var model = await DrainedAsync();
        Disarm(model);
        model.IsSourceRunning = false;
        var run = new Run(model);
        run.Options.Force = true;

        Assert.Null(await run.PromoteAsync());

        Assert.Contains("may be lost. Treat the source as NOT fenced", model.Output[^1], StringComparison.Ordinal);
        Assert.True(model.StandbyRevision > model.SourceRevision);
    }

    [Fact]
    public async Task Fence_of_another_standby_does_not_stand_in_for_one_that_was_disarmed()
    {
        var model = await DrainedAsync();
        Disarm(model);
        await new Fence(new Run(model), standbyId: 43).RaiseAsync(attempt: 1, CancellationToken.None);

        Assert.Contains("another standby has fenced", await new Run(model).PromoteAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fence_that_is_disarmed_by_the_time_the_clients_are_cut_off_ends_the_attempt()
    {
        var model = new PromotionModel();
        var run = new Run(model) { AtStopRequest = () => Disarm(model) };
        run.Options.ClientsCutOff = true;

        Assert.Contains("do not stop it", await run.PromoteAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Comparison_above_the_verify_limit_is_repeated_only_if_the_source_was_compacted_since(bool compacts)
    {
        var model = new PromotionModel();
        var run = new Run(model) { AtConfirmation = () => model.LacksDelete = compacts };
        run.Options.VerifyLimitMilliseconds = 0;

        string? error = await run.PromoteAsync();

        Assert.Equal(compacts ? "the hashes differ" : null, error?.Split('\n')[0]);
        Assert.Equal((compacts, !compacts), (model.IsSourceWritable, model.IsStandbyWritable));
        Assert.DoesNotContain(model.Output, static line => line.Contains("with equal hashes", StringComparison.Ordinal));
    }

    private static void Disarm(PromotionModel model)
    {
        foreach (var alarm in model.Alarms.ToList())
        {
            model.SetAlarm(alarm, isActive: false);
        }
    }

    private static async Task<PromotionModel> DrainedAsync()
    {
        var model = new PromotionModel();
        await new Run(model) { AtStopRequest = static () => throw new PromotionModel.KilledException() }.PromoteAsync();
        Assert.True(model.State.Drained > 0);
        return model;
    }

    // What the output instructs an operator to do.
    private static async Task RecoverAsync(PromotionModel model, bool finishes)
    {
        model.DeliverDelayed();
        if (model.IsStandbyWritable)
        {
            Assert.NotNull(await new Run(model).AbortAsync());
            return;
        }

        model.IsSourceRunning |= !finishes || model.State.Drained == 0;
        if (finishes && await new Run(model).PromoteAsync() is null)
        {
            Assert.True(model.IsStandbyWritable);
            return;
        }

        if (await new Run(model).AbortAsync() is { } refusal)
        {
            Assert.True(model.HadLateAlarm && refusal.Contains("disarm --fence'", StringComparison.Ordinal), refusal);
            Disarm(model);
        }

        Assert.True(model.IsSourceWritable && model.Alarms.Count == 0);
        Assert.Null(await new Run(model).PromoteAsync());
    }
}
