using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Api.Injection;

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
        SharedOptions.Configure(services, name, options, applies);
        return SharedOptions.Validate(services, name, options);
    }

    private sealed class Call(string name, Action<T>? configure) : ConfigureNamedOptions<T>(name, configure);
}
