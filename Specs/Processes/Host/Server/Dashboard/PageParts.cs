using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The parts and steps that many specs of the dashboard share.</summary>
internal static class PageParts
{
    public static ILocator Button(this IPage page, string name)
        => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public static ILocator Button(this ILocator part, string name)
        => part.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public static ILocator Question(this IPage page) => page.GetByRole(AriaRole.Dialog);

    public static ILocator Editor(this IPage page) => page.Locator("textarea.value");

    public static ILocator Versions(this IPage page) => page.Locator(".history tbody tr");

    public static ILocator SignInPrompt(this IPage page) => page.Locator("dialog:has([autocomplete=username])");

    public static Task ShowsAsync(this IPage page, string text)
        => Expect(page.GetByText(text).First).ToBeVisibleAsync();

    public static async Task SignInAsync(this IPage page, string name = "root", string password = "root")
    {
        ILocator prompt = page.SignInPrompt();
        await prompt.GetByLabel("User").FillAsync(name);
        await prompt.GetByLabel("Password").FillAsync(password);
        await prompt.Button("Sign in").ClickAsync();
        await Expect(prompt).ToHaveCountAsync(0);
    }

    public static async Task EditAsync(this IPage page, string text)
    {
        await page.Button("Edit").ClickAsync();
        await page.Editor().FillAsync(text);
    }
}
