using System.ComponentModel;
using System.Globalization;
using System.Runtime.Serialization;
using System.Text.Unicode;

namespace ActorEtcd;

/// <summary>Akka's default serializer writes dictionary keys as text, which would merge binary ones.</summary>
internal sealed class BytesTextConverter : TypeConverter
{
    public override object? ConvertTo(
        ITypeDescriptorContext? context, CultureInfo? culture, object? value, Type destinationType)
        => value is Bytes bytes && !Utf8.IsValid(bytes.Span)
            ? throw new SerializationException(
                "Bytes that are not UTF-8 cannot be written as text; replace a dictionary of them by a list of pairs")
            : base.ConvertTo(context, culture, value, destinationType);
}
