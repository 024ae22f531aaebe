using ActorEtcd.Client;
using ActorEtcd.Members;
using ActorEtcd.Messages;

namespace ActorEtcd.TestKit;

/// <summary>Membership changes.</summary>
public sealed partial class EtcdCluster
{
    /// <summary>How often a joining member requests the member list.</summary>
    private const int AttemptsMax = 4;

    private readonly SemaphoreSlim _changing = new(1);
    private readonly List<EtcdMember> _removed = [];

    /// <summary>
    /// Adds a member, starts it with the application under test, and waits until it serves. The cluster accepts it only after a quorum
    /// has been connected for five seconds.
    /// </summary>
    /// <exception cref="TimeoutException">The member is not added or does not serve within <see cref="OperationTimeout"/>.</exception>
    public async Task<EtcdMember> AddMemberAsync(CancellationToken cancellationToken = default)
    {
        await _changing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var number = Members.Count + _removed.Count + 1;
            var added = new Member(IdOf(number), string.Empty, [UrlOf(number)], []);
            var leader = await ChangeMembersAsync(
                node => node.MemberAddAsync(added), EtcdError.MemberExist, cancellationToken).ConfigureAwait(false);

            // The leader that applied the change lists the new member; followers may lag. A busy leader may miss the first request.
            var seeds = string.Join(',', Enumerable.Repeat(NameAndUrlOf(leader.Number), AttemptsMax));
            var member = NewMember(number, $"{seeds},{NameAndUrlOf(number)}", joins: true);
            Members = [.. Members, member];
            await member.RestartAsync(cancellationToken).ConfigureAwait(false);
            return member;
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>
    /// Removes a member, which may be killed or partitioned. Once a running member learns of it, its node fails permanently and its
    /// application keeps running.
    /// </summary>
    /// <exception cref="TimeoutException">
    /// The removal is not accepted within <see cref="OperationTimeout"/>, for example because it would lose the quorum.
    /// </exception>
    /// <exception cref="ArgumentException">The instance is client-only.</exception>
    public async Task RemoveMemberAsync(EtcdMember member, CancellationToken cancellationToken = default)
    {
        if (member.IsClientOnly)
        {
            throw new ArgumentException($"{member} is not a member; stop it with {nameof(member.KillAsync)}", nameof(member));
        }

        await _changing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await ChangeMembersAsync(node => node.MemberRemoveAsync(member.Id), EtcdError.MemberNotFound, cancellationToken).ConfigureAwait(false);
            if (Members.Contains(member))
            {
                _removed.Add(member);
                Members = [.. Members.Where(other => other != member)];
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Retries a membership change on the current leader until it succeeds.</summary>
    /// <param name="change">Sends the request.</param>
    /// <param name="done">The error that means that an earlier attempt succeeded.</param>
    /// <param name="cancellationToken">Stops retrying.</param>
    /// <returns>The member that applied the change.</returns>
    private async Task<EtcdMember> ChangeMembersAsync(
        Func<EtcdNode, ValueTask<MembersResult>> change, EtcdError done, CancellationToken cancellationToken)
    {
        var begun = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var leader = await LeaderAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await change(await leader.Etcd.Node.ConfigureAwait(false)).ConfigureAwait(false);
                return leader;
            }
            catch (EtcdException refusal) when (refusal.Error == done)
            {
                return leader;
            }
            catch (EtcdException refusal)
            {
                if (TimeProvider.System.GetElapsedTime(begun) > OperationTimeout)
                {
                    throw new TimeoutException($"the members still refuse the change after {OperationTimeout}: {refusal.Message}", refusal);
                }
            }

            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
        }
    }

    private static string NameOf(int number) => $"member-{number}";

    private string UrlOf(int number) => _urls.Of(Path.Combine(_data.FullName, $"{number}.sock"));

    private string NameAndUrlOf(int number) => $"{NameOf(number)}={UrlOf(number)}";

    private MemberId IdOf(int number) => ClusterIdentity.MemberId([UrlOf(number)], Token);

    private EtcdMember NewMember(int number, string initialCluster, bool joins) => new(
        NameOf(number),
        new EtcdOptions
        {
            Name = NameOf(number),
            DataDirectory = Path.Combine(_data.FullName, NameOf(number)),
            InitialCluster = initialCluster,
            JoinsExistingCluster = joins,
            InitialClusterToken = Token,
            ClientUrls = _options.HasClientListeners ? ClientUrlOf(number) : null,
        },
        number,
        IdOf(number),
        Random.Next(),
        _links,
        _options)
    {
        Arbiter = ArbiterOf(IdOf(number)),
    };
}
