namespace ActorEtcd;

/// <summary>
/// A task that fails after its waiter has given up raises <see cref="TaskScheduler.UnobservedTaskException"/>, which an application's
/// error tracker reports. <c>Task.WaitAsync</c> does not prevent that.
/// </summary>
internal static class AbandonedTasks
{
    /// <summary>Returns the same task, whose failure now counts as observed. Awaiting it still throws.</summary>
    public static TTask Observed<TTask>(this TTask task)
        where TTask : Task
    {
        if (!task.IsCompletedSuccessfully)
        {
            _ = task.ContinueWith(static ended => { _ = ended.Exception; }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        return task;
    }
}
