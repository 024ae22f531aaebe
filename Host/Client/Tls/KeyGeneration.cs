using System.Globalization;
using System.Security.Cryptography;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// The generation of a key is that of its holder's latest revocation when <c>init</c> made the key, or else zero. A
/// renewal keeps it. It is part of the serial number, which no TLS library interprets.
/// </summary>
internal static class KeyGeneration
{
    // "gen", in hexadecimal as all serial numbers here.
    private const string Marker = "67656E";
    private const int Digits = 12;
    private const int RandomDigits = 22;

    public static long Of(string serial)
        => serial.Length == Marker.Length + Digits + RandomDigits && serial.StartsWith(Marker, StringComparison.Ordinal)
            ? long.Parse(serial.AsSpan(Marker.Length, Digits), NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            : 0;

    public static byte[] NewSerial(long generation)
        => Convert.FromHexString($"{Marker}{generation:X12}{RandomNumberGenerator.GetHexString(RandomDigits)}");
}
