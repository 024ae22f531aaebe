using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Creates named options to which the calls without a name also apply, all in the order of calling.</summary>
/// <remarks>With the standard factory, <c>Configure&lt;T&gt;(section)</c> would silently have no effect.</remarks>
internal sealed class SharedOptionsFactory<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    IServiceProvider services) : IOptionsFactory<T>
    where T : class, new()
{
    /// <returns>Creates and validates this call's options. Another call may use the name with another prefix.</returns>
    public static Func<IServiceProvider, T> AddTo(IServiceCollection services, string name, Action<T>? configure)
    {
        var call = new Call(name, configure);
        services.AddOptions().AddSingleton<IConfigureOptions<T>>(call)
            .TryAddSingleton<IOptionsFactory<T>>(static provider => new SharedOptionsFactory<T>(provider));
        return provider => new SharedOptionsFactory<T>(provider)
            .Create(name, setup => setup == call || setup is not Call);
    }

    public T Create(string name) => Create(name, static _ => true);

    private T Create(string name, Func<IConfigureOptions<T>, bool> applies)
    {
        var options = new T();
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

        var failures = (
            from validator in services.GetServices<IValidateOptions<T>>()
            from applied in new[] { Options.DefaultName, name }
            from failure in validator.Validate(applied, options).Failures ?? []
            select failure).Distinct().ToArray();
        return failures.Length == 0 ? options : throw new OptionsValidationException(name, typeof(T), failures);
    }

    private sealed class Call(string name, Action<T>? configure) : ConfigureNamedOptions<T>(name, configure);
}
