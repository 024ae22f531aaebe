using System.Collections.Concurrent;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>
/// A window of the shared Chromium process. A class's specs run sequentially and reuse it, because a new window costs more CPU time
/// than most specs.
/// </summary>
public sealed class Browser : IAsyncLifetime
{
    /// <summary>A foreign host name that the browser resolves to loopback.</summary>
    public const string ReboundName = "rebound.test";

    /// <summary>The headless shell needs two thirds of the CPU time of full Chromium.</summary>
    private const string Screenless = "/usr/bin/chromium-headless-shell";

    private const string Whole = "/usr/bin/chromium";
    private const float ResponseTimeout = 60_000;
    private const int Height = 844;

    // Playwright's driver stops the browser when the test process exits.
    private static readonly Lazy<Task<IBrowser>> Shared = new(LaunchAsync);

    private readonly ConcurrentQueue<string> _faults = new();
    private IBrowserContext? _context;
    private IPage? _page;

    /// <summary>Null if a browser is installed.</summary>
    public static string? ReasonToSkip
        => File.Exists(Program) ? null : SpecEnvironment.SkipWithout(Screenless);

    private static string Program => File.Exists(Screenless) ? Screenless : Whole;

    /// <summary>Script exceptions and Content Security Policy violations.</summary>
    public IReadOnlyCollection<string> Faults => _faults;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Navigates the window to a dashboard page at this address.</summary>
    public async Task<IPage> OpenAsync(string address, string page = "", string scheme = "http", int width = 1280)
    {
        await CloseTabsAsync();
        _page ??= await NewPageAsync();
        await _page.SetViewportSizeAsync(width, Height);

        // Force a reload: navigating within the dashboard only changes the URL fragment.
        await _page.GotoAsync("about:blank");
        await _page.GotoAsync($"{scheme}://{address}/dashboard/#/{page}");
        return _page;
    }

    /// <summary>Opens a further tab. All tabs share the browser's connections, but each has its own sign-in.</summary>
    public async Task<IPage> OpenTabAsync(string address, string page, string scheme = "http")
    {
        IPage tab = await NewPageAsync();
        await tab.GotoAsync($"{scheme}://{address}/dashboard/#/{page}");
        return tab;
    }

    public Task CloseTabsAsync()
        => Task.WhenAll(_context?.Pages.Where(tab => tab != _page).ToArray()
            .Select(static tab => tab.CloseAsync()) ?? []);

    /// <summary>Navigates the window to any page.</summary>
    public async Task<IPage> VisitAsync(string url)
    {
        _page ??= await NewPageAsync();
        await _page.GotoAsync(url);
        return _page;
    }

    public async Task DisposeAsync()
    {
        if (_context is not null)
        {
            await _context.DisposeAsync();
        }
    }

    private static async Task<IBrowser> LaunchAsync()
    {
        Assertions.SetDefaultExpectTimeout(ResponseTimeout);
        IPlaywright playwright = await Playwright.CreateAsync();
        string[] arguments =
        [
            "--no-sandbox", "--disable-gpu", "--disable-software-rasterizer",
            "--no-proxy-server", $"--host-resolver-rules=MAP {ReboundName} 127.0.0.1",
        ];
        return await playwright.Chromium.LaunchAsync(new() { ExecutablePath = Program, Args = arguments });
    }

    private async Task<IPage> NewPageAsync()
    {
        if (_context is null)
        {
            _context = await (await Shared.Value).NewContextAsync(new() { IgnoreHTTPSErrors = true });
            _context.SetDefaultTimeout(ResponseTimeout);
        }

        IPage page = await _context.NewPageAsync();
        page.PageError += (_, fault) => _faults.Enqueue(fault);
        page.Console += (_, message) =>
        {
            if (message.Text.Contains("Content Security Policy", StringComparison.Ordinal))
            {
                _faults.Enqueue(message.Text);
            }
        };
        return page;
    }
}
