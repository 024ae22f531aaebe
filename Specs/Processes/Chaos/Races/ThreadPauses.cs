using System.Globalization;

namespace ActorEtcd.Specs.Processes.Chaos.Races;

/// <summary>
/// Runs inside a <see cref="WovenProgram"/>, which calls it after each handover. A point rests after each pause, so
/// rare points pause at nearly every visit, and busy ones do not stop the member.
/// </summary>
public static class ThreadPauses
{
    internal const string SeedVariable = "ACTOR_ETCD_SPECS_PAUSE_SEED";
    internal const int PointsMax = 4096;

    private const int MillisecondsMax = 8;

    /// <summary>The mean rest, in lengths of the pause before it.</summary>
    private const int Rest = 100;
    private const int RestOfFavourite = 10;
    private const int PointsPerFavourite = 16;

    private static Point[]? Points;

    public static void At(int point) => Points?[point].Visit();

    /// <summary>False unless this is a woven program. Nothing pauses if its variable holds no number.</summary>
    internal static bool TryStart()
    {
        string? given = Environment.GetEnvironmentVariable(SeedVariable);
        if (int.TryParse(given, CultureInfo.InvariantCulture, out int seed))
        {
            var random = new Random(seed);
            Points = [.. Enumerable.Range(0, PointsMax).Select(_ => new Point(new Random(random.Next())))];
        }

        return given is not null;
    }

    private sealed class Point(Random random)
    {
        private readonly int _rest = random.Next(PointsPerFavourite) == 0 ? RestOfFavourite : Rest;
        private long _due;

        public void Visit()
        {
            long due = Volatile.Read(ref _due);
            if (Environment.TickCount64 < due || Interlocked.CompareExchange(ref _due, long.MaxValue, due) != due)
            {
                return;
            }

            // Short pauses are as frequent as long ones.
            double length = Math.Pow(MillisecondsMax, random.NextDouble());
            Thread.Sleep((int)Math.Round(length));
            Volatile.Write(ref _due, Environment.TickCount64 + (long)(2 * random.NextDouble() * _rest * length));
        }
    }
}
