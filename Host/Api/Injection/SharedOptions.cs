using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Api.Injection;

/// <summary>Applies the application's set-ups and validators, with and without a name, to existing options.</summary>
internal static class SharedOptions
{
    public static void Configure<T>(
        IServiceProvider services, string name, T options, Func<IConfigureOptions<T>, bool> applies)
        where T : class
    {
        var hasName = name != Options.DefaultName;
        foreach (var setup in services.GetServices<IConfigureOptions<T>>().Where(applies))
        {
            // A set-up whose name is null applies to any name, and must not run twice.
            setup.Configure(options);
            if (hasName && setup is IConfigureNamedOptions<T> named and not ConfigureNamedOptions<T> { Name: null })
            {
                named.Configure(name, options);
            }
        }

        foreach (var setup in services.GetServices<IPostConfigureOptions<T>>())
        {
            setup.PostConfigure(Options.DefaultName, options);
            if (hasName && setup is not PostConfigureOptions<T> { Name: null })
            {
                setup.PostConfigure(name, options);
            }
        }
    }

    public static T Validate<T>(IServiceProvider services, string name, T options)
        where T : class
    {
        var failures = (
            from validator in services.GetServices<IValidateOptions<T>>()
            from applied in new[] { Options.DefaultName, name }
            from failure in validator.Validate(applied, options).Failures ?? []
            select failure).Distinct().ToArray();
        return failures.Length == 0 ? options : throw new OptionsValidationException(name, typeof(T), failures);
    }
}
