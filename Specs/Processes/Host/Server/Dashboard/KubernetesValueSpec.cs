using System.Text;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The dashboard shows the values that kube-apiserver stores.</summary>
public sealed class KubernetesValueSpec(Browser browser, Desk.AtMember desk) : IClassFixture<Browser>, IClassFixture<Desk.AtMember>
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    [BrowserFact]
    public async Task Object_is_shown_with_its_kind_metadata_and_fields_as_text()
    {
        await PutAsync("/registry/pods/default/web", Pod("nginx:1"));
        IPage page = await ShowAsync("/registry/pods/default/web", Pod("nginx:2"));

        await Expect(page.Locator("pre.value")).ToContainTextAsync("kind: Pod");
        Assert.Equal(
            $"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: web
              namespace: default
              creationTimestamp: 2023-11-14T22:13:20Z
              labels:
                app: {Markup}
            spec:
              containers:
                - name: main
                  image: nginx:2
              hostNetwork: true
              priority: -1
              #99:
                #1: newer
            """,
            await page.Locator("pre.value").TextContentAsync());
        await page.GetByRole(AriaRole.Button, new() { Name = "What changed" }).First.ClickAsync();
        await Expect(page.Locator("pre.diff .new")).ToContainTextAsync("image: nginx:2");
        Assert.Empty(browser.Faults);
    }

    [BrowserFact]
    public async Task Encrypted_value_is_labelled()
    {
        IPage page = await ShowAsync("/registry/secrets/default/s", [.. "k8s:enc:aescbc:v1:key1:"u8, 0xff, 0x00, 0x81]);
        await Expect(page.GetByText("Kubernetes has encrypted this value at rest (provider aescbc v1, key key1).")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task Malformed_deep_and_long_values_are_bounded()
    {
        IPage page = await ShowAsync("/bad/cut", Pod("nginx")[..^5]);
        await Expect(page.GetByText("cannot be decoded")).ToBeVisibleAsync();

        byte[] deep = Enumerable.Range(0, 5_000).Aggregate(Field(2, 1), static (inner, _) => Field(2, inner));
        page = await ShowAsync("/bad/deep", Envelope("__proto__", deep));
        await Expect(page.Locator("pre.value")).ToContainTextAsync(" bytes)");
        Assert.InRange((await page.Locator("pre.value").TextContentAsync())!.Split('\n').Length, 10, 40);

        page = await ShowAsync("/bad/long", Envelope("Long", [.. Enumerable.Repeat(Field(2, 1), 100_000).SelectMany(static field => field)]));
        await Expect(page.Locator("pre.value")).ToContainTextAsync("the rest is not shown");
        Assert.Empty(browser.Faults);
    }

    private static byte[] Pod(string image) => Envelope(
        "Pod",
        Field(1, Field(1, "web"), Field(2, string.Empty), Field(3, "default"), Field(8, Field(1, 1_700_000_000)), Field(11, Field(1, "app"), Field(2, Markup))),
        Field(2, Field(2, Field(1, "main"), Field(2, image)), Field(11, 1), Field(25, -1), Field(99, Field(1, "newer"))));

    private static byte[] Envelope(string kind, params byte[][] fields) => [.. "k8s\0"u8, .. Field(1, Field(1, "v1"), Field(2, kind)), .. Field(2, fields)];

    private static byte[] Field(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    private static byte[] Field(int number, long value) => Encode(number, WireFormat.WireType.Varint, output => output.WriteInt64(value));

    private static byte[] Field(int number, params byte[][] parts)
        => Encode(number, WireFormat.WireType.LengthDelimited, output => output.WriteBytes(ByteString.CopyFrom(parts.Aggregate(static (all, part) => [.. all, .. part]))));

    private static byte[] Encode(int number, WireFormat.WireType type, Action<CodedOutputStream> write)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, bufferSize: 32, leaveOpen: true))
        {
            output.WriteTag(number, type);
            write(output);
            output.Flush();
        }

        return bytes.ToArray();
    }

    private async Task PutAsync(string key, byte[] value)
        => await desk.Server.Channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(value) });

    private async Task<IPage> ShowAsync(string key, byte[] value)
    {
        await PutAsync(key, value);
        return await browser.OpenAsync(desk.Address, $"key?k={key}");
    }
}
