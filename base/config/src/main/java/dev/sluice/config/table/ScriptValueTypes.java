package dev.sluice.config.table;

import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector.Effect;
import dev.sluice.config.text.Tokenizer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ValueType} implementations for script commands, tracked processes, and the user and
 * group that a script runs as. {@link ValueTypes} exposes them.
 */
final class ScriptValueTypes {
  private ScriptValueTypes() {}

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
    public @Nullable ScriptCommand read(LineArguments args) {
      ConfigToken token = args.require("a command");
      if (token == null) {
        return null;
      }
      List<String> command = Tokenizer.arguments(token, args.diagnostics());
      if (command.isEmpty()) {
        if (token.text().isBlank()) {
          args.invalid(token, "no-command", args.subject() + ": the command is empty", "");
        }
        return null;
      }
      if (args.hasNext() && ShellSyntaxLint.warnUnquoted(token, args, withUser)) {
        return withUser ? null : new ScriptCommand(command, null, token);
      }
      ScriptUser user = null;
      if (withUser && args.hasNext()) {
        user = readUser(args, false);
        if (user == null) {
          return null;
        }
      }
      return new ScriptCommand(command, user, token);
    }

    @Override
    public List<String> validExamples() {
      return List.of("/bin/true", "\"/bin/echo a 'b c'\"");
    }
  }

  /**
   * The name and the arguments by which a tracked process is recognized. They are never executed.
   */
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
    public @Nullable List<String> read(LineArguments args) {
      ConfigToken program = args.require("a program");
      if (program == null) {
        return null;
      }
      if (program.text().isBlank()) {
        args.invalid(program, "no-command", args.subject() + ": the program has no name", "");
        return null;
      }
      List<ConfigToken> parameters = args.takeRemaining();
      if (parameters.isEmpty()) {
        // The program and its arguments may be inside one pair of quotes.
        List<String> words = Tokenizer.arguments(program, args.diagnostics());
        return words.isEmpty() ? null : words;
      }
      return Stream.concat(Stream.of(program), parameters.stream()).map(ConfigToken::text).toList();
    }

    @Override
    public List<String> validExamples() {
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
    public @Nullable ScriptUser read(LineArguments args) {
      if (!args.hasNext()) {
        args.missing("a user");
        return null;
      }
      return readUser(args, true);
    }

    @Override
    public List<String> validExamples() {
      return List.of("root", "root root", "root :root");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("no_such_user", "root no_such_group");
    }
  }

  private static @Nullable ScriptUser readUser(LineArguments args, boolean counted) {
    ConfigToken user = args.poll();
    if (user == null) {
      return null;
    }
    ConfigToken group = args.poll();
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
    if (!ValueTypes.isNumber(name) && !args.context().environment().userExists(name)) {
      reportMissingAccount(args, user, counted, "user", name, "create it: useradd -r " + name);
      return null;
    }
    if (groupName != null
        && !ValueTypes.isNumber(groupName)
        && !args.context().environment().groupExists(groupName)) {
      reportMissingAccount(args, group == null ? user : group, counted, "group", groupName, "");
      return null;
    }
    return new ScriptUser(name, groupName, supplementary);
  }

  /**
   * Reports a user or group that does not exist. After a command, keepalived logs this without
   * counting it as an error. The token is then often meant as an argument, which may be secret, so
   * the message does not quote it.
   */
  private static void reportMissingAccount(
      LineArguments args,
      ConfigToken token,
      boolean counted,
      String kind,
      String name,
      String remedy) {
    args.diagnostics()
        .add(
            counted ? Severity.ERROR : Severity.WARNING,
            counted ? Effect.ERROR : Effect.NONE,
            "no-such-" + kind,
            token.at(),
            counted
                ? "there is no " + kind + " '" + name + "'"
                : "a word after the command names the "
                    + kind
                    + " to run it as, and there is no such "
                    + kind,
            counted ? args.ignoredConsequence() : "the command is never run",
            counted
                ? remedy
                : "create the "
                    + kind
                    + ", or put the command and its arguments in one pair of quotes");
  }
}
