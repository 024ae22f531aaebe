using ActorEtcd.Messages;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>Sequences that the generator reaches about once in a thousand histories.</summary>
internal sealed partial class StandbyHistory
{
    public void RestoreBetweenSnapshotAndWatch()
    {
        var before = Source.Now;
        Source.PutAndBeat();
        StartAndLoad();
        Source.Restore(before, bumps: false, keepsId: true);
        Source.PutAndBeat();
        Clock.Run(TimeSpan.FromSeconds(2));
        Source.PutAndBeat();
        Finish();
    }

    public void PromoteAfterUndoneUserChange()
    {
        Source.PutAndBeat();
        var command = new SimOperator(this, StartAndLoad().Members[0]);
        Clock.Run(TimeSpan.FromSeconds(10));
        Source.Administer(new AuthRequest.RoleAdd("brief"));
        Source.Administer(new AuthRequest.RoleDelete("brief"));
        command.Options.Force = true;
        var error = Await(command.PromoteAsync());
        Require(error is null, "promotion is refused without a cause", $"{error}");
        Finish();
    }

    public void ChangePasswordBeforeFence()
    {
        Source.PutAndBeat();
        Source.Administer(new AuthRequest.UserAdd("app", "b2xk"));
        var command = new SimOperator(this, StartAndLoad().Members[0]);
        Clock.Run(TimeSpan.FromSeconds(10));
        command.Options.Force = true;
        command.BeforeFence = () => Source.Administer(new AuthRequest.UserChangePassword("app", "bmV3"));
        var error = Await(command.PromoteAsync());
        Require(error is null, "promotion is refused without a cause", $"{error}");
        Finish();
    }

    public void DeclareUsersAtSource()
    {
        Source.PutAndBeat();
        var standby = StartAndLoad();
        foreach (var name in (string[])["first", "second"])
        {
            var (revision, digest) = (Source.Auth.Revision, Source.Auth.DeclarationsDigest);
            Source.Administer(new DeclareUsersRequest(revision, digest, name) { Roles = [new(name, [])] });
            Clock.Run(TimeSpan.FromSeconds(30));
            Require(standby.Auth.Declarations == name, "record of auth files is not copied", name);
        }

        Finish();
    }

    /// <summary>Returns in the millisecond in which the first copy is complete.</summary>
    private SimStandby StartAndLoad()
    {
        var standby = new SimStandby(this, "first", Source);
        Standbys.Add(standby);
        standby.Start();
        while (standby.View.Revision < Source.View.Revision && Clock.Now < SettleTimeout)
        {
            Clock.Run(TimeSpan.FromMilliseconds(1));
        }

        return standby;
    }
}
