using System.Diagnostics;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Walks everything that a member and the tools create under umask 0, in directories that everyone may read.</summary>
public sealed class PrivateFilesSpec
{
    private const string Script = """
        set -eu; umask 0; PROGRAM=("$@")
        trap 'kill $(jobs -p) 2>/dev/null' EXIT
        run() { "${PROGRAM[@]}" "$@"; }
        ctl() { run ctl --endpoints="$CLIENT" --command-timeout=60s --dial-timeout=60s "$@"; }
        start() {
          "${PROGRAM[@]}" --data-dir data --wal-dir wal --backup-url "file://$PWD/backup" --snapshot-count 1 --peer-auto-tls \
            --listen-client-urls "$CLIENT" --advertise-client-urls "$CLIENT" \
            --listen-peer-urls "$PEER" --initial-advertise-peer-urls "$PEER" --initial-cluster "default=$PEER" &
          member=$!
          until ctl put k classified; do kill -0 $member; done
        }
        stop() { kill $member; wait $member || true; }
        report() { echo "$1:" $(find . -mindepth 1 \( -type d ! -perm 700 -o -type f ! -perm 600 \) | sort) >&3; }
        exec 3>&1 1>&2

        mkdir data wal; touch wal/notes saved.db.part
        start
        ctl snapshot save saved.db
        until run utl backup restore "file://$PWD/backup" --snapshot-file exported.db; do kill -0 $member; done
        ETCDCTL_API=2 run ctl backup --data-dir data --wal-dir wal --backup-dir copies/running
        stop
        ETCDCTL_API=2 run ctl backup --data-dir data --wal-dir wal --backup-dir copies/stopped
        run utl snapshot restore saved.db --data-dir restored/data --wal-dir restored/wal
        run utl snapshot restore copies/stopped --data-dir salvaged
        run utl backup restore "file://$PWD/backup" --data-dir replayed
        grep -q classified wal/*.wal
        report created

        chmod -R go+rX data/member wal
        start
        stop
        report restarted
        """;

    [Theory]
    [InlineData("0")]
    [InlineData("1")]
    public async Task Only_what_the_user_made_is_open_to_others(string portable)
    {
        using var dir = new TempDir();
        var member = MemberSettings.Alone(dir.Path);
        var program = ActorEtcdProcess.Executable();
        var start = new ProcessStartInfo("bash", ["-c", Script, "bash", program.FileName, .. program.ArgumentList])
        {
            WorkingDirectory = dir.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["CLIENT"] = member.ClientUrl, ["PEER"] = $"https://127.0.0.1:{member.PeerPort}", ["ACTOR_ETCD_PORTABLE"] = portable },
        };
        using var shell = Process.Start(start)!;
        var (output, errors) = (shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync());
        try
        {
            await shell.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(4));
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }

        const string Open = "./data ./wal ./wal/notes";
        Assert.True(await output == $"created: {Open}\nrestarted: {Open}\n", $"{await output}\n{await errors}");
    }
}
