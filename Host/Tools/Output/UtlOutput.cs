using System.Globalization;
using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>One result in the formats of etcd's tools: simple, fields, json, table.</summary>
internal static class UtlOutput
{
    private static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    /// <exception cref="CtlException">There is no such format.</exception>
    public static void Check(string format) => Format(format, [new UtlField("", "", "", 0L)]);

    /// <exception cref="CtlException">There is no such format.</exception>
    public static string Format(string format, IReadOnlyList<UtlField> fields, bool drawsBoxes = false) => format switch
    {
        "simple" => string.Join(", ", fields.Select(static field => field.Text)) + "\n",
        "fields" => string.Concat(fields.Select(static field => $"\"{field.Label}\" : {field.Plain}\n")),
        "table" => new CtlTable([.. fields.Select(static field => field.Heading)], [[.. fields.Select(static field => field.Text)]]).Draw(drawsBoxes),
        "json" => Json(fields) + "\n",
        "protobuf" => throw new CtlException(CtlExit.BadFeature, "protobuf not supported as output format"),
        _ => throw CtlException.BadChoice(
            CtlExit.BadFeature, "unsupported output format", "simple", "fields", "json", "table"),
    };

    /// <summary>Formats a size in SI units, with one decimal place for values below 10.</summary>
    public static string Bytes(long size)
    {
        if (size < 10)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{size} B");
        }

        var unit = 0;
        var value = (double)size;
        while (value >= 1000 && unit < Units.Length - 1)
        {
            value /= 1000;
            unit++;
        }

        var rounded = Math.Floor((value * 10) + 0.5) / 10;
        return rounded < 10
            ? string.Create(CultureInfo.InvariantCulture, $"{rounded:F1} {Units[unit]}")
            : string.Create(CultureInfo.InvariantCulture, $"{Math.Round(rounded, MidpointRounding.ToEven):F0} {Units[unit]}");
    }

    private static string Json(IReadOnlyList<UtlField> fields)
    {
        var encoded = JsonObjects.Encode(json =>
        {
            foreach (var field in fields)
            {
                json.WritePropertyName(field.Json);
                if (field.Value is string text)
                {
                    json.WriteStringValue(text);
                }
                else
                {
                    json.WriteRawValue(field.Plain);
                }
            }
        });
        return Encoding.UTF8.GetString(encoded.Span);
    }
}
