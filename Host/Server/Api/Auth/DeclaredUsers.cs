using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Messages;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// Applies an <see cref="AuthFile"/> with the requests that etcdctl would send, and enables auth. It writes only what
/// differs, because every change can end clients' tokens. Members may do this concurrently, and after a crash.
/// </summary>
internal sealed class DeclaredUsers(AuthFile file, EtcdNode node, Bcrypt bcrypt, ILogger logger)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _applied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _failure;

    /// <summary>Whether clients must wait, because each of them would still have the rights of root.</summary>
    public bool HoldsClients => !_applied.Task.IsCompleted && !node.Auth.IsEnabled;

    /// <summary>
    /// Why the member is not ready; null if it is. With auth enabled, only the first attempt counts: a change that an
    /// alarm refuses must not take every restarted member out of service.
    /// </summary>
    public string? Problem => HoldsClients || IsInFirstAttempt ? "--auth-file has not been applied yet" : null;

    private bool IsInFirstAttempt => !_applied.Task.IsCompleted && _failure is null;

    /// <exception cref="EtcdException">Clients are still held after the request timeout.</exception>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        await _applied.Task.WaitAsync(node.Settings.Requests.RequestTimeout, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (HoldsClients)
        {
            throw new EtcdException(EtcdError.Timeout);
        }
    }

    public async Task ApplyAsync(CancellationToken stopping)
    {
        while (!_applied.Task.IsCompleted)
        {
            try
            {
                await AttemptAsync().Observed().WaitAsync(stopping);
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                var reason = failure is EtcdException refusal ? EtcdErrors.Of(refusal.Error).Message : failure.Message;
                if (reason != _failure)
                {
                    logger.LogWarning("failed to apply --auth-file, retrying: {Reason}", reason);
                }

                _failure = reason;
                await Task.Delay(RetryInterval, stopping);
            }
        }
    }

    private async Task AttemptAsync()
    {
        await node.LinearizeAsync(isReserved: true);
        if (!file.IsApplied)
        {
            foreach (var role in file.Roles.Append(new AuthRole(AuthUser.Root, [])))
            {
                await ApplyRoleAsync(role);
            }

            foreach (var (name, password, roles) in file.Users)
            {
                await ApplyLoginAsync(name, password);
                await GrantRolesAsync(name, roles);
            }

            // This comes last, so that the first client finds its user complete.
            if (!node.Auth.IsEnabled)
            {
                await ChangeAsync(new AuthRequest.Enable(), "enabled auth");
            }
        }

        file.IsApplied = true;
        _applied.SetResult();
    }

    private async Task ApplyRoleAsync(AuthRole role)
    {
        var (name, stored) = (role.Name, node.Auth.FindRole(role.Name));
        if (stored is null)
        {
            await ChangeAsync(new AuthRequest.RoleAdd(name), $"added the role {name}");
        }

        foreach (var permission in role.Permissions)
        {
            // A role can have one range several times, and then the widest access counts.
            var onKey = (stored?.Permissions ?? []).Where(known => known.Key == permission.Key).ToArray();
            if (onKey.Where(known => known.RangeEnd == permission.RangeEnd).Distinct().SequenceEqual([permission]))
            {
                continue;
            }

            // As in etcd, a grant replaces only the first permission on its key. A later one would keep its access.
            if (onKey.Skip(1).Any(known => known.RangeEnd == permission.RangeEnd))
            {
                var revoke = new AuthRequest.RoleRevokePermission(name, permission.Key, permission.RangeEnd);
                await ChangeAsync(revoke, $"revoked a permission of the role {name} to replace it");
            }

            var grant = new AuthRequest.RoleGrantPermission(name, permission);
            await ChangeAsync(grant, $"set a permission of the role {name}");
        }

        if (name != AuthUser.Root && node.Auth.FindRole(name)?.Permissions.Except(role.Permissions).Any() == true)
        {
            logger.LogWarning(
                "the role {Role} keeps permissions that --auth-file lacks; see 'etcdctl role get'", name);
        }
    }

    private async Task ApplyLoginAsync(string name, string? password)
    {
        var stored = node.Auth.FindUser(name);
        if (stored is null)
        {
            await ChangeAsync(new AuthRequest.UserAdd(name, await HashAsync(password)), $"added the user {name}");
        }
        else if (stored.HasNoPassword && password is not null)
        {
            logger.LogWarning(
                "--auth-file cannot give a password to the user {User}, who was added with --no-password; "
                + "see 'Declare users in a file' in docs/operating/security.md",
                name);
        }
        else if (!await HasPasswordAsync(stored, password))
        {
            var change = new AuthRequest.UserChangePassword(name, await HashAsync(password));
            await ChangeAsync(change, $"{(password is null ? "removed" : "changed")} the password of the user {name}");
        }
    }

    private async Task<bool> HasPasswordAsync(AuthUser user, string? password)
        => password is null ? user.PasswordHash.IsEmpty : await bcrypt.IsOfAsync(user.PasswordHash, password);

    private async Task GrantRolesAsync(string name, string[] roles)
    {
        var stored = node.Auth.FindUser(name)?.Roles ?? [];
        foreach (var role in roles.Except(stored))
        {
            await ChangeAsync(new AuthRequest.UserGrantRole(name, role), $"granted the role {role} to the user {name}");
        }

        if (stored.Except(roles).Any())
        {
            logger.LogWarning("the user {User} keeps roles that --auth-file lacks; see 'etcdctl user get'", name);
        }
    }

    // No password matches an empty hash. Unlike etcd's --no-password, it can be set and replaced later.
    private async Task<string> HashAsync(string? password)
        => password is null ? "" : Convert.ToBase64String(await bcrypt.HashAsync(password));

    private async Task ChangeAsync(AuthRequest request, string done)
    {
        await node.AuthAsync(request, Credentials.Internal);
        logger.LogInformation("--auth-file: {Change}", done);
    }
}
