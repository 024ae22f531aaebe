using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Server;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Runtime;

/// <summary>The places that repeat a row of <see cref="SettingTable"/> agree with it.</summary>
public sealed class SettingTableSpec
{
    [Fact]
    public void Defaults_of_the_flags_and_of_the_reference_configuration_are_those_of_the_rows()
    {
        var embedded = EmbeddedSettings.Read(EmbeddedSettings.SectionOf("akka.etcd.data-directory = data"));

        Assert.Equal(SettingValues.Default, embedded.Values);
        Assert.Equal(SettingValues.Default, DefaultOptions().Values);
    }

    [Fact]
    public void Every_row_has_a_property_in_the_options_of_an_application()
        => Assert.Empty(SettingTable.All.Select(static row => row.Key).Except(OptionsHocon.PropertiesByKey().Keys));

    [Fact]
    public void Released_property_of_the_server_sets_and_shows_the_row_of_its_name()
    {
        var defaults = DefaultOptions();
        var views = typeof(SettingTable).GetFields()
            .Select(static one => (Row: (Setting)one.GetValue(null)!, Of: typeof(ServerOptions).GetProperty(one.Name)))
            .Where(static view => view.Of is not null)
            .ToArray();

        Assert.Equal(16, views.Length);
        Assert.All(views, view =>
        {
            var (options, before) = (defaults with { }, view.Of!.GetValue(defaults));
            object changed = before switch
            {
                bool isOn => !isOn,
                int => 7,
                long => 7L,
                _ => TimeSpan.FromSeconds(7),
            };

            view.Of.SetValue(options, changed);
            Assert.Equal(changed, view.Of.GetValue(options));
            Assert.Equal($"{view.Row.Flag}={changed}", $"{ServerMemberSettings.Of(options).Values}");
            Assert.NotEqual(defaults, options);

            view.Of.SetValue(options, before);
            Assert.Equal(defaults, options);
        });
    }

    private static ServerOptions DefaultOptions() => ServerOptionsReader.Read(
        FlagParser.Parse(ServerFlags.All, [], new Dictionary<string, string>(), static _ => { }));
}
