namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>
/// Shell completion scripts. Each calls the hidden <c>__complete</c> command, which prints one candidate and its tab-separated
/// description per line. Completion never runs any other command.
/// </summary>
internal static class ShellScript
{
    public static readonly string[] Shells = ["bash", "zsh", "fish", "powershell"];

    // Bash splits "--flag=value" into three words.
    private const string Bash = """
        _FUNCTION_complete() {
            local IFS=$'\n' offered word="${COMP_WORDS[COMP_CWORD]}"
            offered=$("${COMP_WORDS[0]}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | cut -f1)
            [ "$word" = "=" ] && word=""
            COMPREPLY=($(compgen -W "$offered" -- "$word"))
        }
        complete -o default -F _FUNCTION_complete NAME

        """;

    private const string Zsh = """
        #compdef NAME
        _FUNCTION_complete() {
            local -a offered
            local line
            for line in "${(@f)$(${words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
                [[ -n "$line" ]] && offered+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}")
            done
            (( $#offered )) && _describe NAME offered || _files
        }
        compdef _FUNCTION_complete NAME

        """;

    private const string Fish = """
        function _FUNCTION_complete
            set -l words (commandline -opc)
            $words[1] __complete $words[2..-1] (commandline -ct) 2>/dev/null
        end
        complete -c NAME -a '(_FUNCTION_complete)'

        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName NAME -ScriptBlock {
            param($word, $ast, $position)
            $words = @($ast.CommandElements | ForEach-Object { $_.ToString() })
            if ($word -eq '') { $words += '' }
            $rest = @($words | Select-Object -Skip 1)
            & $words[0] (@('__complete') + $rest) 2>$null | ForEach-Object {
                $parts = $_ -split "`t", 2
                [System.Management.Automation.CompletionResult]::new($parts[0], $parts[0], 'ParameterValue', ($parts[1], $parts[0] -ne '')[0])
            }
        }

        """;

    /// <summary>Returns one subcommand per shell, for completing <c>completion</c> itself.</summary>
    public static IEnumerable<CtlCommand> Commands()
        => Shells.Select(static shell => new CtlCommand(shell, $"Prints the completion script for {shell}.", run: null));

    /// <summary>Returns the completion script for a shell.</summary>
    /// <param name="program">The program's invocation name. Completion is registered for its first word.</param>
    public static string Of(string shell, string program)
    {
        string name = program.Split(' ')[0];
        string script = shell switch
        {
            "bash" => Bash,
            "zsh" => Zsh,
            "fish" => Fish,
            "powershell" => PowerShell,
            _ => throw new ArgumentOutOfRangeException(nameof(shell), shell, "no such shell"),
        };
        return script
            .Replace("FUNCTION", name.Replace('-', '_'), StringComparison.Ordinal)
            .Replace("NAME", name, StringComparison.Ordinal);
    }
}
