#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>What a flag's value is; checked as soon as it is read.</summary>
internal enum FlagKind
{
    Text,

    /// <summary>A whole number from 0.</summary>
    Number,

    /// <summary>A whole number, negative ones too.</summary>
    Signed,

    /// <summary>True or false; the bare flag is true.</summary>
    Switch,

    /// <summary>As Go writes durations, such as 1h30m.</summary>
    Duration,

    /// <summary>One or several URLs, with commas between them.</summary>
    Urls,

    /// <summary>As <see cref="Urls"/>, or nothing.</summary>
    UrlsOrNone,

    /// <summary>As <see cref="UrlsOrNone"/>, with <c>*</c> for any.</summary>
    Origins,

    /// <summary>A comma-separated list.</summary>
    List,

    /// <summary>One of a few words.</summary>
    Choice,

    /// <summary>Any value; it is ignored.</summary>
    Ignored,
}
