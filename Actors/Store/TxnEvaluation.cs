using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>The reads of a transaction.</summary>
internal static class TxnEvaluation
{
    /// <summary>Evaluates a transaction that only reads. The result of a nested one has no revision (0), as in etcd.</summary>
    internal static TxnResult Run(KeyTree keys, TxnRequest request, long revision, long compactRevision)
    {
        var path = TxnPath.Of(keys, revision, request);
        return Evaluate(request) with { Revision = revision };

        TxnResult Evaluate(TxnRequest txn)
        {
            var succeeded = path.Next();
            var operations = TxnPath.OperationsOf(txn, succeeded);
            var responses = ImmutableArray.CreateBuilder<OpResult>(operations.Length);
            foreach (var operation in operations)
            {
                responses.Add(operation is TxnRequest nested
                    ? Evaluate(nested)
                    : Read((RangeRequest)operation));
            }

            return new TxnResult(Revision: 0, succeeded, responses.MoveToImmutable());
        }

        RangeResult Read(RangeRequest range)
        {
            CheckReadable(range, revision, compactRevision);
            return RangeEvaluation.Run(keys, range, revision, compactRevision);
        }
    }

    /// <summary>
    /// Stricter than a range on its own: in a transaction a negative revision below the compact revision is refused, not
    /// ignored.
    /// </summary>
    internal static void CheckReadable(RangeRequest range, long revision, long compactRevision)
    {
        if (range.Revision > revision)
        {
            throw new EtcdException(EtcdError.FutureRev);
        }

        if (range.Revision != 0 && range.Revision < compactRevision)
        {
            throw new EtcdException(EtcdError.Compacted);
        }
    }
}
