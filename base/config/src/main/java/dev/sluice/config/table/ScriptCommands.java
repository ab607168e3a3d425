package dev.sluice.config.table;

import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.Diagnostics.Effect;
import dev.sluice.config.text.Tokenizer;
import dev.sluice.config.text.Word;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Commands, and the users they run as. */
final class ScriptCommands {
  private ScriptCommands() {}

  /** A command, optionally with the user and group it runs as. */
  record CommandType(boolean withUser) implements ValueType<ScriptCommand> {
    @Override
    public String syntax() {
      return withUser ? "COMMAND [USER [GROUP]]" : "COMMAND";
    }

    @Override
    public boolean escaped() {
      return true;
    }

    @Override
    public Secrecy secrecy() {
      return Secrecy.ARGUMENTS;
    }

    @Override
    public @Nullable ScriptCommand read(Args args) {
      Word word = args.require("a command");
      if (word == null) {
        return null;
      }
      List<String> command = Tokenizer.arguments(word, args.diagnostics());
      if (command.isEmpty()) {
        if (word.text().isBlank()) {
          args.invalid(word, "no-command", args.subject() + ": the command is empty", "");
        }
        return null;
      }
      if (args.hasNext() && ShellSyntax.warnUnquoted(word, args, withUser)) {
        return withUser ? null : new ScriptCommand(command, null, word);
      }
      ScriptUser user = null;
      if (withUser && args.hasNext()) {
        user = readUser(args, false);
        if (user == null) {
          return null;
        }
      }
      return new ScriptCommand(command, user, word);
    }

    @Override
    public List<String> accepted() {
      return List.of("/bin/true", "\"/bin/echo a 'b c'\"");
    }
  }

  /** A running program and the parameters it has; never a command to run. */
  record ProcessType() implements ValueType<List<String>> {
    @Override
    public String syntax() {
      return "PROGRAM [PARAMETER …]";
    }

    @Override
    public boolean escaped() {
      return true;
    }

    @Override
    public @Nullable List<String> read(Args args) {
      Word program = args.require("a program");
      if (program == null) {
        return null;
      }
      if (program.text().isBlank()) {
        args.invalid(program, "no-command", args.subject() + ": the program has no name", "");
        return null;
      }
      List<Word> parameters = args.rest();
      if (parameters.isEmpty()) {
        // All of it may stand in one pair of quotes.
        List<String> words = Tokenizer.arguments(program, args.diagnostics());
        return words.isEmpty() ? null : words;
      }
      return Stream.concat(Stream.of(program), parameters.stream()).map(Word::text).toList();
    }

    @Override
    public List<String> accepted() {
      return List.of("nginx", "\"/bin/echo a 'b c'\"", "\"/usr/sbin/nginx\" \"-c x\" y");
    }
  }

  /** A user, optionally with a group. */
  record UserType() implements ValueType<ScriptUser> {
    @Override
    public String syntax() {
      return "USER [GROUP]";
    }

    @Override
    public @Nullable ScriptUser read(Args args) {
      if (!args.hasNext()) {
        args.missing("a user");
        return null;
      }
      return readUser(args, true);
    }

    @Override
    public List<String> accepted() {
      return List.of("root", "root root", "root :root");
    }

    @Override
    public List<String> refused() {
      return List.of("no_such_user", "root no_such_group");
    }
  }

  private static @Nullable ScriptUser readUser(Args args, boolean counted) {
    Word user = args.poll();
    if (user == null) {
      return null;
    }
    Word group = args.poll();
    String name = user.text();
    String groupName = group == null ? null : group.text();
    boolean supplementary = false;
    if (groupName != null && groupName.startsWith(":")) {
      // keepalived.conf(5), "username [:][groupname]": the colon adds the user's other groups.
      supplementary = true;
      groupName = groupName.length() == 1 ? null : groupName.substring(1);
    }
    if (group == null && name.indexOf(':') >= 0) {
      groupName = name.substring(name.indexOf(':') + 1);
      name = name.substring(0, name.indexOf(':'));
      if (name.isEmpty()) {
        name = args.context().environment().currentUser();
      }
    }
    if (!Types.isNumber(name) && !args.context().environment().userExists(name)) {
      absent(args, user, counted, "user", name, "create it: useradd -r " + name);
      return null;
    }
    if (groupName != null
        && !Types.isNumber(groupName)
        && !args.context().environment().groupExists(groupName)) {
      absent(args, group == null ? user : group, counted, "group", groupName, "");
      return null;
    }
    return new ScriptUser(name, groupName, supplementary);
  }

  /**
   * Behind a command, keepalived logs it and does not count it. There the word is often meant as an
   * argument, which is secret.
   */
  private static void absent(
      Args args, Word word, boolean counted, String kind, String name, String remedy) {
    args.diagnostics()
        .add(
            counted ? Severity.ERROR : Severity.WARNING,
            counted ? Effect.ERROR : Effect.NONE,
            "no-such-" + kind,
            word.at(),
            counted
                ? "there is no " + kind + " '" + name + "'"
                : "a word after the command names the "
                    + kind
                    + " to run it as, and there is no such "
                    + kind,
            counted ? args.ignored() : "the command is never run",
            counted
                ? remedy
                : "create the "
                    + kind
                    + ", or put the command and its arguments in one pair of quotes");
  }
}
