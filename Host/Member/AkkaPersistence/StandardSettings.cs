using Akka.Actor;
using Akka.Configuration;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>Checks the settings that Akka defines for every plug-in. Akka reads them at the first use, and then only the actors fail.</summary>
internal static class StandardSettings
{
    /// <exception cref="ConfigurationException">A value is invalid; the message names the key.</exception>
    public static void Check(ActorSystem system, string pluginId, string fallback)
    {
        var config = system.Settings.Config;
        Require("circuit-breaker.max-failures", "at least 0", path => config.GetInt(path) >= 0);
        Require("circuit-breaker.call-timeout", "a time above zero, at most 49 days", path => config.GetTimeSpan(path) is { Ticks: > 0, TotalDays: <= 49 } || config.GetString(path) == "infinite");
        Require("circuit-breaker.reset-timeout", "a time of at least zero", path => config.GetTimeSpan(path).Ticks >= 0);
        Require("recovery-event-timeout", "a time above zero", path => config.GetTimeSpan(path).Ticks > 0);
        Require("replay-filter.mode", "off, warn, fail or repair-by-discard-old", path => config.GetString(path)?.ToUpperInvariant() is "OFF" or "WARN" or "FAIL" or "REPAIR-BY-DISCARD-OLD");
        Require("replay-filter.window-size", "at least 1", path => config.GetInt(path) > 0);
        Require("replay-filter.max-old-writers", "at least 1", path => config.GetInt(path) > 0);
        Require("replay-filter.debug", "on or off", IsSwitch);
        Require("snapshot-is-optional", "on or off", IsSwitch);
        Require("plugin-dispatcher", "the path of a dispatcher", IsDispatcher);
        Require("replay-dispatcher", "the path of a dispatcher", IsDispatcher);
        Require("supervisor-strategy", "the class of a SupervisorStrategyConfigurator", path => SupervisorStrategyConfigurator.CreateConfigurator(config.GetString(path)) is not null);

        bool IsSwitch(string path) => config.GetString(path) is "on" or "off" or "true" or "false" or "yes" or "no";

        bool IsDispatcher(string path) => config.GetString(path) is not { Length: > 0 } id || system.Dispatchers.HasDispatcher(id) || Akka.Persistence.Persistence.DefaultConfig().HasPath(id);

        void Require(string key, string expected, Func<string, bool> isValid)
        {
            var path = config.HasPath($"{pluginId}.{key}") ? $"{pluginId}.{key}" : $"{fallback}.{key}";
            Exception? cause = null;
            try
            {
                if (!config.HasPath(path) || isValid(path))
                {
                    return;
                }
            }
            catch (Exception unreadable)
            {
                cause = unreadable;
            }

            throw new ConfigurationException($"{path} is invalid, expected {expected}", cause);
        }
    }
}
