using System.Globalization;
using System.Text.Json;
using ActorEtcd.Specs.Mutation;

const string Assemblies = ".cache/mutation/bin";

switch (args)
{
    case ["sample", var seed, var count, .. var ids]:
        var areas = JsonSerializer.Deserialize<Area[]>(File.ReadAllText("Specs/Mutation/areas.json"))!;
        new Campaign(new Instrumenter(areas).Instrument(Assemblies, seed, Number(count), ids), []).Save();
        return 0;
    case ["test", var budget]:
        // Returning would wait for the threads that failed specs leave behind.
        Environment.Exit(Campaign.Load().Continue(new SpecRunner(Assemblies), Number(budget)) ? 0 : 1);
        return 0;
    case ["report", var minimum]:
        return Report(Campaign.Load(), Number(minimum)) ? 0 : 1;
    default:
        Console.Error.WriteLine("Run Specs/Mutation/run.sh.");
        return 2;
}

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

static bool Report(Campaign campaign, int minimum)
{
    Mutant[] all = campaign.Mutants;
    var accepted = File.ReadLines("Specs/Mutation/accepted.txt").Select(line => line.Split(' ')[0]).ToHashSet();
    foreach (Mutant mutant in all.Where(mutant => !mutant.IsDetected).OrderBy(mutant => mutant.Description))
    {
        string verdict = accepted.Contains(mutant.Id) ? "accepted" : $"survived {mutant.Detail}";
        Console.WriteLine($"{mutant.Id} {mutant.Description}: {verdict}");
    }

    foreach (var area in all.GroupBy(mutant => mutant.Area.Name))
    {
        var counts = area.CountBy(mutant => mutant.Outcome).OrderBy(count => count.Key);
        Console.WriteLine($"{area.Key}: {string.Join(", ", counts.Select(count => $"{count.Value} {count.Key}"))}");
    }

    var broken = campaign.Specs.Where(spec => !spec.Value.Passed).ToList();
    broken.ForEach(spec => Console.WriteLine($"{spec.Key} fails without a mutant; see .cache/mutation/log"));
    int detected = all.Count(mutant => mutant.IsDetected);
    Console.WriteLine($"{detected} of {all.Length} mutants detected; {minimum} % are required");
    return broken.Count == 0 && all.Length > 0 && 100 * detected >= minimum * all.Length;
}
