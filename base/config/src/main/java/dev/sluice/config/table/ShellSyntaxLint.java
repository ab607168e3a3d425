package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.Tokenizer;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Warns about shell syntax in a script command. Commands run without a shell, so {@code |} and
 * {@code >} are passed as ordinary arguments. A check that relies on them always succeeds or always
 * fails, regardless of what it is meant to test.
 */
public final class ShellSyntaxLint {
  /** Matches a whole token that is a shell operator. */
  private static final Pattern OPERATOR =
      Pattern.compile("\\|\\|?|\\|&|&&?|;|[0-9&]?>>?(?:&[0-9-]|[^&].*)?|[0-9]?<<?<?|</.+");

  /**
   * Matches shell syntax inside a token. Tokens that a program may well expect literally, such as
   * {@code a|b} and {@code *.log}, do not match.
   */
  private static final Pattern EMBEDDED_SYNTAX =
      Pattern.compile(
          "\\$\\(|`|;$|&&|\\|\\||[0-9&]?>>?/|\\|(?:/|(?:grep|wc|awk|sed|head|tail|cut|xargs|tee)$)"
              + "|^~/|^/.*\\*");

  /**
   * Matches the part of such a token that a message may quote. The rest is an argument, and may be
   * secret.
   */
  private static final Pattern SYMBOL = Pattern.compile("2>&1|\\$\\(|&?[|<>]+&?|&&|[`;~*]|&$");

  /** Programs that run what follows {@code -c} as a command. */
  private static final Pattern SHELL =
      Pattern.compile("(?:.*/)?(?:(?:ba|da|k|z|a|c|tc|fi)?sh|busybox|su|runuser|flock|script)");

  /**
   * Programs that pass their arguments to a remote shell, or that give {@code ;} a meaning of their
   * own.
   */
  private static final Pattern EXEMPT_PROGRAMS = Pattern.compile("(?:.*/)?(?:ssh|find)");

  private ShellSyntaxLint() {}

  /**
   * Warns about the first piece of shell syntax in a command, and suggests a line that works.
   *
   * @param check whether the command is a check, whose exit status matters
   */
  public static void warn(ScriptCommand command, boolean check, DiagnosticCollector diagnostics) {
    String found = findShellSymbol(Tokenizer.argumentsOf(command.token()), true);
    if (found == null) {
      return;
    }
    String text = command.token().text().strip();
    diagnostics.lint(
        command.token().at(),
        "shell-syntax",
        "no shell runs this command: '" + found + "' is an argument of " + command.shownProgram(),
        check
            ? "it always succeeds or always fails, whatever it looks at"
            : "it does not do what is written",
        remedy(command.token(), text));
  }

  /**
   * Warns about an unquoted command that contains shell syntax, of which keepalived reads only the
   * first word. If it warns, the rest of the line is consumed.
   *
   * @param first the token with the program
   * @param user whether the next token would be taken as a user name, so that the command never
   *     runs
   * @return whether shell syntax was found
   */
  static boolean warnUnquoted(ConfigToken first, LineArguments args, boolean user) {
    List<ConfigToken> rest =
        args.tokens().subList(args.tokens().indexOf(first) + 1, args.tokens().size());
    String found = first.quoted() ? null : findShellSymbol(rest, false);
    if (found == null) {
      return false;
    }
    var text = new StringBuilder(first.text());
    rest.forEach(token -> text.append(' ').append(token.text()));
    List<ConfigToken> _ = args.takeRemaining();
    args.diagnostics()
        .lint(
            first.at(),
            "shell-syntax",
            "no shell runs this command: " + args.subject() + " does not read '" + found + "'",
            user
                ? "the command is never run"
                : "it runs " + Secrecy.ARGUMENTS.mask(first.text()) + " alone",
            remedy(first, text.toString()));
    return true;
  }

  private static String remedy(ConfigToken command, String text) {
    return text.matches("[^'\"\\\\]*")
        ? keyword(command)
            + " \"/bin/sh -c '"
            + Secrecy.ARGUMENTS.mask(text)
            + "'\""
            + forAnyShell(text)
        : "write it into a file that begins with #!/bin/sh, and name that";
  }

  private static String symbol(String token) {
    Matcher symbol = SYMBOL.matcher(token);
    return symbol.find() ? symbol.group() : Secrecy.MASK;
  }

  private static String keyword(ConfigToken token) {
    return Tokenizer.normalizeFirstToken(token.line().text());
  }

  /**
   * Returns extra advice for {@code &>}. It is a redirection only in bash; other shells run the
   * command in the background.
   */
  private static String forAnyShell(String text) {
    return text.contains("&>") ? ", with >FILE 2>&1 instead of &>FILE" : "";
  }

  /**
   * Returns the symbol in the first token that only a shell would interpret, or null if there is
   * none.
   *
   * @param program whether the first token is the program
   */
  private static @Nullable String findShellSymbol(List<ConfigToken> tokens, boolean program) {
    boolean shell = false;
    for (int i = 0; i < tokens.size(); i++) {
      ConfigToken token = tokens.get(i);
      if (EXEMPT_PROGRAMS.matcher(token.text()).matches()) {
        return null;
      }
      shell |= SHELL.matcher(token.text()).matches();
      if (shell && token.text().matches("-[a-z]*c")) {
        i++; // Skips the shell's command string; later tokens are checked.
      } else if (!token.quoted()
          && (((i > 0 || !program) && OPERATOR.matcher(token.text()).matches())
              || EMBEDDED_SYNTAX.matcher(token.text()).find())) {
        return symbol(token.text());
      }
    }
    return null;
  }
}
