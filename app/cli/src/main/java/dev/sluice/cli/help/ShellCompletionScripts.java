package dev.sluice.cli.help;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Generates the completion scripts for bash and zsh from the declarations of the subcommands. The
 * scripts run {@code sluice help --names} to get the names of the daemon's instances, services and
 * servers, and they offer file names where nothing else fits.
 */
final class ShellCompletionScripts {
  private ShellCompletionScripts() {}

  /** Returns the completion script for bash. */
  static String bash() {
    var cases = new StringBuilder();
    for (String subcommand : Subcommands.names()) {
      cases
          .append("      ")
          .append(subcommand)
          .append(") words=\"")
          .append(String.join(" ", completionCandidates(subcommand)))
          .append("\" ;;\n");
    }
    return """
    _sluice() {
      local word=${COMP_WORDS[COMP_CWORD]} words= kind= first=3 name IFS=$' \\t\\n'
      COMPREPLY=()
      case "${COMP_WORDS[1]}" in
        %s) kind=${COMP_WORDS[2]} ;;
        which) kind=service ;;
        switchover) kind=instance first=2 ;;
      esac
      if [ -n "$kind" ] && [ "$COMP_CWORD" -ge "$first" ] && [ "${word#-}" = "$word" ]; then
        compopt +o default 2>/dev/null # no files
        # bash takes an address with a port for several words, and wants only the last one.
        word=$(IFS= && printf %%s "${COMP_WORDS[*]:first:COMP_CWORD-first+1}")
        while read -r name; do
          if [ "${name#"$word"}" != "$name" ] || [ -z "$word" ]; then
            name=${name#"${word%%"${word##*:}"}"}
            COMPREPLY+=("$name")
          fi
        done < <("${COMP_WORDS[0]}" help --names "$kind" 2>/dev/null)
        return
      fi
      if [ "$COMP_CWORD" = 1 ]; then
        words="%s"
      else
        case ${COMP_WORDS[1]} in
    %s    esac
      fi
      COMPREPLY=($(compgen -W "$words" -- "$word"))
    }
    complete -o default -F _sluice sluice
    """
        .formatted(
            String.join(
                " | ",
                Subcommands.names().stream().filter(ShellCompletionScripts::takesName).toList()),
            String.join(" ", Subcommands.names()),
            cases);
  }

  /**
   * Returns the completion script for zsh, to be installed as the file {@code _sluice} in zsh's
   * function path.
   */
  static String zsh() {
    var subcommands = new StringBuilder();
    var cases = new StringBuilder();
    for (String subcommand : Subcommands.names()) {
      String summary = Subcommands.entry(subcommand).map(Subcommands.Entry::summary).orElse("");
      subcommands.append("    ").append(quoted(subcommand + ":" + summary)).append('\n');
      cases.append("  ").append(subcommand).append(")\n    _arguments");
      for (OptionSpec option : options(subcommand)) {
        String text = SubcommandDocumentation.meaning(option).replaceAll("[\\[\\]:]", " ");
        String value = option.arity().max() == 0 ? "" : ":" + option.paramLabel() + ":_files";
        for (String name : option.names()) {
          cases.append(" \\\n      ").append(quoted(name + "[" + text + "]" + value));
        }
      }
      List<String> objects = argumentCandidates(subcommand);
      String which = objects.isEmpty() ? "_files" : "(" + String.join(" ", objects) + ")";
      if (takesName(subcommand)) {
        cases.append(" \\\n      ").append(quoted("1:kind:" + which));
        cases.append(" \\\n      ").append(quoted("2:name:_sluice_names"));
      } else if (subcommand.equals("which")) {
        cases.append(" \\\n      ").append(quoted("1:client:"));
        cases.append(" \\\n      ").append(quoted("2:service:_sluice_services"));
      } else if (subcommand.equals("switchover")) {
        cases.append(" \\\n      ").append(quoted("1:instance:_sluice_instances"));
      } else {
        cases
            .append(" \\\n      ")
            .append(quoted((objects.isEmpty() ? "*:file:" : "*:object:") + which));
      }
      cases.append("\n    ;;\n");
    }
    return """
    #compdef sluice
    _sluice_names() {
      compadd -- ${(f)"$(sluice help --names ${words[2]} 2>/dev/null)"}
    }
    _sluice_services() {
      compadd -- ${(f)"$(sluice help --names service 2>/dev/null)"}
    }
    _sluice_instances() {
      compadd -- ${(f)"$(sluice help --names instance 2>/dev/null)"}
    }
    local -a verbs
    if ((CURRENT == 2)); then
      verbs=(
    %s  )
      _describe command verbs
      return
    fi
    local verb=$words[2]
    shift words
    ((CURRENT--))
    case $verb in
    %sesac
    """
        .formatted(subcommands, cases);
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  private static List<String> completionCandidates(String subcommand) {
    List<String> words = new ArrayList<>(argumentCandidates(subcommand));
    options(subcommand).forEach(o -> words.addAll(Arrays.asList(o.names())));
    return words;
  }

  private static List<OptionSpec> options(String subcommand) {
    return SubcommandRunner.spec(subcommand).options().stream().filter(o -> !o.hidden()).toList();
  }

  /** Returns the fixed values that the subcommand declares for its positional arguments. */
  private static List<String> argumentCandidates(String subcommand) {
    List<String> words = new ArrayList<>();
    for (PositionalParamSpec argument : SubcommandRunner.spec(subcommand).positionalParameters()) {
      if (argument.completionCandidates() != null) {
        argument.completionCandidates().forEach(words::add);
      }
    }
    return words;
  }

  /**
   * Returns whether the subcommand's KIND argument is followed by the name of an existing object,
   * which the daemon can list.
   */
  private static boolean takesName(String subcommand) {
    List<PositionalParamSpec> arguments = SubcommandRunner.spec(subcommand).positionalParameters();
    return !subcommand.equals("add")
        && !arguments.isEmpty()
        && arguments.getFirst().paramLabel().equals("KIND");
  }
}
