package dev.sluice.cli.verbs;

import dev.sluice.api.why.WhyAnswer;
import dev.sluice.cli.change.MachineCall;
import dev.sluice.cli.change.ServiceChangeCall;
import dev.sluice.cli.handover.DirectorCall;
import dev.sluice.cli.ipvsadm.IpvsadmCommand;
import dev.sluice.cli.security.TokenVerb;
import dev.sluice.cli.status.GetVerb;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Completion for shells, from the verbs' own models: verbs, options, objects, else files. What
 * {@code why} asks after has the daemon's names, and so has the service of {@code which}.
 */
final class Completion {
  /** Verbs with a KIND and the NAME of an object of the daemon's. */
  private static final List<String> NAMING =
      List.of("why", "drain", "undrain", "maintenance", "set", "remove", "reset");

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
      local word=${COMP_WORDS[COMP_CWORD]} words= kind= name IFS=$' \\t\\n'
      COMPREPLY=()
      case "${COMP_WORDS[1]}" in
        %s) kind=${COMP_WORDS[2]} ;;
        which) kind=service ;;
      esac
      if [ -n "$kind" ] && [ "$COMP_CWORD" -ge 3 ] && [ "${word#-}" = "$word" ]; then
        compopt +o default 2>/dev/null # no files
        # bash takes an address with a port for several words, and wants only the last one.
        word=$(IFS= && printf %%s "${COMP_WORDS[*]:3:COMP_CWORD-2}")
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
        .formatted(String.join(" | ", NAMING), String.join(" ", Verbs.names()), cases);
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
        String text = String.join(" ", option.description()).replaceAll("[\\[\\]:]", " ");
        String value = option.arity().max() == 0 ? "" : ":" + option.paramLabel() + ":_files";
        for (String name : option.names()) {
          cases.append(" \\\n      ").append(quoted(name + "[" + text + "]" + value));
        }
      }
      List<String> objects = objects(verb);
      String which = objects.isEmpty() ? "_files" : "(" + String.join(" ", objects) + ")";
      if (NAMING.contains(verb)) {
        cases.append(" \\\n      ").append(quoted("1:kind:" + which));
        cases.append(" \\\n      ").append(quoted("2:name:_sluice_names"));
      } else if (verb.equals("which")) {
        cases.append(" \\\n      ").append(quoted("1:client:"));
        cases.append(" \\\n      ").append(quoted("2:service:_sluice_services"));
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
    local -a verbs
    if ((CURRENT == 2)); then
      verbs=(
    %s  )
      _describe verb verbs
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

  /** The words that may follow a verb besides options and files. */
  private static List<String> objects(String verb) {
    return switch (verb) {
      case "get" -> GetVerb.OBJECTS;
      case "why" -> WhyAnswer.KINDS;
      case "drain", "undrain" ->
          List.of("real", "service", DirectorCall.KIND, MachineCall.KIND, DirectorCall.SITE);
      case "maintenance", "set", "add", "remove" -> ServiceChangeCall.KINDS;
      case "reset" -> List.of("real", "service", "all");
      case "help" -> HelpVerb.topics();
      case "ipvsadm" -> IpvsadmCommand.longOptions();
      case "token" -> TokenVerb.ACTIONS;
      case "realserver" -> List.of("add", "remove");
      case "demo" -> List.of("nginx", "sites");
      default -> List.of();
    };
  }
}
