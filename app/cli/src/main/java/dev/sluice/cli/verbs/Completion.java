package dev.sluice.cli.verbs;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Shell completion, generated from the verbs' declarations. The scripts ask the daemon for the
 * names of its instances, services and servers, and offer files where nothing else fits.
 */
final class Completion {
  private Completion() {}

  /** For bash. */
  static String bash() {
    var cases = new StringBuilder();
    for (String verb : Verbs.names()) {
      cases
          .append("      ")
          .append(verb)
          .append(") words=\"")
          .append(String.join(" ", words(verb)))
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
            String.join(" | ", Verbs.names().stream().filter(Completion::takesName).toList()),
            String.join(" ", Verbs.names()),
            cases);
  }

  /** For zsh, as a file {@code _sluice} in its function path. */
  static String zsh() {
    var verbs = new StringBuilder();
    var cases = new StringBuilder();
    for (String verb : Verbs.names()) {
      String summary = Verbs.entry(verb).map(Verbs.Entry::summary).orElse("");
      verbs.append("    ").append(quoted(verb + ":" + summary)).append('\n');
      cases.append("  ").append(verb).append(")\n    _arguments");
      for (OptionSpec option : options(verb)) {
        String text = CommandDoc.meaning(option).replaceAll("[\\[\\]:]", " ");
        String value = option.arity().max() == 0 ? "" : ":" + option.paramLabel() + ":_files";
        for (String name : option.names()) {
          cases.append(" \\\n      ").append(quoted(name + "[" + text + "]" + value));
        }
      }
      List<String> objects = objects(verb);
      String which = objects.isEmpty() ? "_files" : "(" + String.join(" ", objects) + ")";
      if (takesName(verb)) {
        cases.append(" \\\n      ").append(quoted("1:kind:" + which));
        cases.append(" \\\n      ").append(quoted("2:name:_sluice_names"));
      } else if (verb.equals("which")) {
        cases.append(" \\\n      ").append(quoted("1:client:"));
        cases.append(" \\\n      ").append(quoted("2:service:_sluice_services"));
      } else if (verb.equals("switchover")) {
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
        .formatted(verbs, cases);
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  private static List<String> words(String verb) {
    List<String> words = new ArrayList<>(objects(verb));
    options(verb).forEach(o -> words.addAll(Arrays.asList(o.names())));
    return words;
  }

  private static List<OptionSpec> options(String verb) {
    return VerbLine.spec(verb).options().stream().filter(o -> !o.hidden()).toList();
  }

  /** The fixed words that the verb's declaration allows as its first argument. */
  private static List<String> objects(String verb) {
    List<String> words = new ArrayList<>();
    for (PositionalParamSpec argument : VerbLine.spec(verb).positionalParameters()) {
      if (argument.completionCandidates() != null) {
        argument.completionCandidates().forEach(words::add);
      }
    }
    return words;
  }

  /** Whether a KIND is followed by the name of an existing object, which the daemon can list. */
  private static boolean takesName(String verb) {
    List<PositionalParamSpec> arguments = VerbLine.spec(verb).positionalParameters();
    return !verb.equals("add")
        && !arguments.isEmpty()
        && arguments.getFirst().paramLabel().equals("KIND");
  }
}
