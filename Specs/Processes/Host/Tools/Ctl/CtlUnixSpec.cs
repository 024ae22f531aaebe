using System.Diagnostics;
using System.Text;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Specs.Processes.Host.Server.Api.Services;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>etcdctl in shell scripts: bytes, pipes, signals, the PATH and time zones. Output is compared as Latin-1.</summary>
public sealed class CtlUnixSpec(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(180);

    [Fact]
    public void Random_bytes_survive_as_a_string()
    {
        var seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);

        // U+10080 ends in a surrogate that on its own is an escape, and ED B2 80 would encode that surrogate.
        byte[][] pieces = [[0x41], [0x80], [0xff], [0xc3], [0xa4], [0xed, 0xb2, 0x80], [0xf0, 0x90], [0xf0, 0x90, 0x82, 0x80], [0xef, 0xbf, 0xbd]];
        for (var round = 0; round < 2000; round++)
        {
            byte[] bytes = [.. random.GetItems(pieces, random.Next(6)).SelectMany(static piece => piece)];
            var text = LosslessUtf8.Decode(bytes);
            var isText = System.Text.Unicode.Utf8.IsValid(bytes);
            Assert.True(LosslessUtf8.Encode(text).SequenceEqual(bytes) && isText == LosslessUtf8.IsText(text), $"seed {seed}, round {round}");
        }
    }

    [Fact]
    public async Task Keys_and_values_that_are_not_utf8_keep_their_bytes() => Assert.Equal(
        "k\u00e4\nM\u00fcller\nk\u00f6\n\u00ff\u00fe\n",
        await RunAsync("""
            ctl put $'k\xe4' $'M\xfcller' >/dev/null
            printf 'val("k\xe4") = "M\xfcller"\n\nput k\xf6 "\\xff\xfe"\nput k\xf7 beyond\n\n\n' | ctl txn >/dev/null
            ctl get $'k\xe4' $'k\xf7'
            """));

    [Fact]
    public async Task Password_that_is_not_utf8_is_rejected() => Assert.Equal(
        "Error: names, passwords and file names must be valid UTF-8\n128\n",
        await RunAsync("""ctl user add $'u:\xe4'; echo $?"""));

    [Fact]
    public async Task Command_gets_its_arguments_and_environment_as_bytes() => Assert.Equal(
        "\u00e4 \u00f6 l\u00fc\n",
        await RunAsync("""OUTER=$'\xf6' ctl lock $'l\xfc' -- sh -c 'echo "$0 $OUTER ${ETCD_LOCK_KEY%/*}"' $'\xe4'"""));

    [Fact]
    public async Task Command_below_two_locks_gets_the_variables_of_the_inner_one() => Assert.Equal(
        "inner higher\n",
        await RunAsync("""
            export ETCD_LOCK_KEY=outer/1 ETCD_LOCK_FENCING_REV=1
            ctl lock inner -- sh -c '[ "$ETCD_LOCK_FENCING_REV" -gt 1 ] && echo "${ETCD_LOCK_KEY%/*} higher"'
            """));

    [Fact]
    public async Task Command_has_default_signal_actions_but_for_an_ignored_hangup_and_its_status_is_reported() => Assert.Equal(
        "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000001\n0\nError: signal: killed\n255\n",
        await RunAsync("""
            trap '' HUP QUIT USR1 CHLD
            ctl lock signals -- grep -E 'Sig(Blk|Ign)' /proc/self/status; echo $?
            ctl lock signals -- sh -c 'kill -KILL $$'; echo $?
            """));

    [Fact]
    public async Task Program_in_the_current_directory_runs_only_if_its_path_is_given() => Assert.Equal(
        "real\nError: exec: \"echo\": cannot run executable found relative to current directory; give its path\nstray\n",
        await RunAsync("""
            printf '#!/bin/sh\necho stray\n' >echo; chmod +x echo
            ctl lock path echo real
            PATH=.:$PATH ctl lock path echo real
            ctl lock path ./echo real
            """));

    [Fact]
    public async Task Watch_ends_quietly_on_a_closed_pipe_and_a_full_disk_is_an_error() => Assert.Equal(
        "141\nError: cannot write to standard output: No space left on device\n1\n",
        await RunAsync("""
            ctl put piped v >/dev/null
            mkfifo pipe; exec 3<>pipe 4>pipe 3<&-
            ctl watch --rev=1 piped >&4; echo $?
            ctl version >/dev/full; echo $?
            """));

    [Fact]
    public async Task Interactive_watch_of_raw_bytes_dies_by_a_signal_while_it_waits_for_input() => Assert.Equal(
        "PUT w\u00e4 143\n",
        await RunAsync("""
            ctl put $'w\xe4' v >/dev/null
            mkfifo in out; exec 3<>in
            "${CTL[@]}" watch -i <in >out & exec 4<out
            printf 'watch --rev=1 w\xe4\n' >&3; read -r type <&4; read -r key <&4
            kill -TERM $!; wait $! 2>/dev/null; echo "$type $key $?"
            """));

    [Fact]
    public async Task Snapshot_log_has_the_offset_of_the_time_zone()
    {
        // The zone is written here because the machine may have no time zone database: one type of UTC+05:30, and no transitions.
        var output = await RunAsync("""
            { printf 'TZif'; head -c 32 /dev/zero; printf '\0\0\0\1\0\0\0\4\0\0\x4d\x58\0\0IST\0'; } >zone
            TZ=$PWD/zone ctl snapshot save db
            """);
        Assert.Contains("+0530\",\"caller\"", output, StringComparison.Ordinal);
    }

    /// <summary>Runs a script in an empty directory, and returns its output and errors.</summary>
    private async Task<string> RunAsync(string script)
    {
        using var directory = new TempDir();
        var program = ActorEtcdProcess.Executable();
        string[] arguments =
        [
            "-c", "exec 2>&1; CTL=(\"$@\"); ctl() { \"${CTL[@]}\" \"$@\"; }\n" + script, "bash",
            program.FileName, .. program.ArgumentList, "ctl", $"--endpoints={fixture.Server.Process.Endpoint}", .. Etcdctl.TimeoutOf("3"),
        ];
        using var shell = Process.Start(new ProcessStartInfo("bash", arguments)
        {
            WorkingDirectory = directory.Path,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.Latin1,
            Environment = { ["LC_ALL"] = "C" },
        })!;
        try
        {
            return await shell.StandardOutput.ReadToEndAsync().WaitAsync(Within);
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }
}
