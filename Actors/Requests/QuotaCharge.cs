using ActorEtcd.Store;

namespace ActorEtcd.Requests;

/// <summary>What a request may add under a quota that covers one of its puts. Bytes count only for a put's innermost quota.</summary>
/// <param name="KeptBytes">An upper bound for the values that <c>ignore_value</c> stores again.</param>
internal readonly record struct QuotaCharge(QuotaAccount Account, long Bytes = 0, long KeptBytes = 0);
