/** The shell completion scripts. Each one calls kvorumctl, where `complete` computes the candidates. */

import { COMPLETE_COMMAND } from "../grammar/command-spec.ts";

/**
 * Bash splits COMP_WORDS at ":" and "=" too, leaves the quotes in them, and inserts replies verbatim. The script
 * therefore passes the raw line, and kvorumctl returns quoted text.
 */
function bashScript(name: string): string {
  return `# bash completion for ${name}

_${name}_complete()
{
    local found
    COMPREPLY=()
    while IFS= read -r found; do
        COMPREPLY+=("$found")
    done < <("\${COMP_WORDS[0]}" ${COMPLETE_COMMAND} --bash "\${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2>/dev/null)
    # Add no space after a key prefix or --flag=.
    [[ \${#COMPREPLY[@]} == 1 && "\${COMPREPLY[0]}" == *[/=] ]] && compopt -o nospace 2>/dev/null
    return 0
}

complete -o bashdefault -o default -F _${name}_complete ${name}
`;
}

/** zsh quotes the candidates itself, but cannot remove an unclosed quote from a word. */
function zshScript(name: string): string {
  return `#compdef ${name}

_${name}()
{
    local -a found open
    local line="\${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX"
    found=("\${(@f)$("\${(Q)words[1]}" ${COMPLETE_COMMAND} --line "$line" 2>/dev/null)}")
    # Add no space after a key prefix or --flag=.
    open=(\${(M)found:#*[/=]})
    found=(\${found:#*[/=]})
    if (( \${#found} + \${#open} )); then
        compadd -S '' -- $open
        compadd -- $found
    elif [[ $words[CURRENT] != *[\\\`\\(]* ]]; then
        # _files would run a command substitution in a directory name.
        _files
    fi
}

compdef _${name} ${name}

# Loaded from $fpath, this file is the function's body and must handle the first Tab itself.
if [[ $funcstack[1] == _${name} ]]; then
    _${name} "$@"
fi
`;
}

/** fish unquotes all words but the last, so the script closes that word's open quote or drops its trailing backslash. */
function fishScript(name: string): string {
  return `# fish completion for ${name}

function __${name}_complete
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l last
    for closed in "$typed" "$typed'" "$typed\\"" (string replace -r '\\\\\\\\$' '' -- "$typed")
        set last (string unescape -- $closed); and break
    end
    set -a words "$last"
    set -l found ($words[1] ${COMPLETE_COMMAND} -- $words[2..-1] 2>/dev/null)
    if set -q found[1]
        printf '%s\\n' $found
    else
        __fish_complete_path "$typed"
    end
end

complete -c ${name} -e
complete -c ${name} -a '(__${name}_complete)' -f
`;
}

/**
 * Words and candidates are base64-encoded: before 7.3, PowerShell drops empty arguments and quotes when it calls a
 * native command, and on Windows it decodes the output with the console's code page.
 */
function powershellScript(name: string): string {
  return `# powershell completion for ${name}

Register-ArgumentCompleter -Native -CommandName '${name}' -ScriptBlock {
    param($word, $line, $position)
    $typed = @($line.CommandElements | Where-Object { $_.Extent.StartOffset -lt $position })
    $words = @($typed | ForEach-Object {
        if ($_.StringConstantType -ne $null) { $_.Value } else { $_.Extent.Text }
    })
    if ($typed[-1].Extent.EndOffset -lt $position) { $words += '' }
    $utf8 = [System.Text.Encoding]::UTF8
    $request = [Convert]::ToBase64String($utf8.GetBytes($words -join [char]0))
    & $words[0] ${COMPLETE_COMMAND} '--base64' $request 2>$null | ForEach-Object {
        $found = $utf8.GetString([Convert]::FromBase64String($_))
        $text = $found
        if ($found -notmatch '^[\\w%+=:./-]+$') {
            $text = "'" + [System.Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($found) + "'"
        }
        [System.Management.Automation.CompletionResult]::new($text, $found, 'ParameterValue', $found)
    }
}
`;
}

export type Shell = "bash" | "zsh" | "fish" | "powershell";

const SCRIPTS: Readonly<Record<Shell, (name: string) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
  powershell: powershellScript,
};

export function completionScript(name: string, shell: Shell): string {
  return SCRIPTS[shell](name);
}
