package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.Tokenizer;
import dev.sluice.config.text.Word;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Commands written for a shell. None runs them: {@code |} and {@code >} are arguments like others,
 * so that a check always succeeds or always fails, whatever it looks at.
 */
public final class ShellSyntax {
  /** A word of its own that a shell would obey. */
  private static final Pattern OPERATOR =
      Pattern.compile("\\|\\|?|\\|&|&&?|;|[0-9&]?>>?(?:&[0-9-]|[^&].*)?|[0-9]?<<?<?|</.+");

  /**
   * Part of a word that a shell would obey. Words that a program may well want as they stand, such
   * as {@code a|b} and {@code *.log}, do not match.
   */
  private static final Pattern PART =
      Pattern.compile(
          "\\$\\(|`|;$|&&|\\|\\||[0-9&]?>>?/|\\|(?:/|(?:grep|wc|awk|sed|head|tail|cut|xargs|tee)$)"
              + "|^~/|^/.*\\*");

  /** What a message may quote of such a word: the rest is an argument, and secret. */
  private static final Pattern SYMBOL = Pattern.compile("2>&1|\\$\\(|&?[|<>]+&?|&&|[`;~*]|&$");

  /** Programs that run what follows {@code -c} as a command. */
  private static final Pattern SHELL =
      Pattern.compile("(?:.*/)?(?:(?:ba|da|k|z|a|c|tc|fi)?sh|busybox|su|runuser|flock|script)");

  /** Programs that pass the rest to a shell elsewhere, or have their own meaning for {@code ;}. */
  private static final Pattern OTHERS = Pattern.compile("(?:.*/)?(?:ssh|find)");

  private ShellSyntax() {}

  /**
   * Names the first such word of a command, with the line that works.
   *
   * @param check its result counts; else it only does something
   */
  public static void warn(ScriptCommand command, boolean check, Diagnostics diagnostics) {
    String found = first(Tokenizer.argumentsOf(command.word()), true);
    if (found == null) {
      return;
    }
    String text = command.word().text().strip();
    diagnostics.lint(
        command.word().at(),
        "shell-syntax",
        "no shell runs this command: '" + found + "' is an argument of " + command.shownProgram(),
        check
            ? "it always succeeds or always fails, whatever it looks at"
            : "it does not do what is written",
        remedy(command.word(), text));
  }

  /**
   * Warns of a command for a shell that stands without quotes, so that keepalived reads its first
   * word only; then the line is passed over.
   *
   * @param first what would be run
   * @param user whether a user may stand behind it, so that nothing is run at all
   * @return whether there was such a word
   */
  static boolean warnUnquoted(Word first, Args args, boolean user) {
    List<Word> rest = args.words().subList(args.words().indexOf(first) + 1, args.words().size());
    String found = first.quoted() ? null : first(rest, false);
    if (found == null) {
      return false;
    }
    var text = new StringBuilder(first.text());
    rest.forEach(word -> text.append(' ').append(word.text()));
    List<Word> _ = args.rest();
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

  private static String remedy(Word command, String text) {
    return text.matches("[^'\"\\\\]*")
        ? keyword(command)
            + " \"/bin/sh -c '"
            + Secrecy.ARGUMENTS.mask(text)
            + "'\""
            + forAnyShell(text)
        : "write it into a file that begins with #!/bin/sh, and name that";
  }

  private static String symbol(String word) {
    Matcher symbol = SYMBOL.matcher(word);
    return symbol.find() ? symbol.group() : Secrecy.MASK;
  }

  private static String keyword(Word word) {
    return Tokenizer.meant(word.line().text());
  }

  /** {@code &>} is bash's; others start the command in the background there. */
  private static String forAnyShell(String text) {
    return text.contains("&>") ? ", with >FILE 2>&1 instead of &>FILE" : "";
  }

  /**
   * The shell's symbol in the first word that only a shell obeys; null: none.
   *
   * @param program whether the first one is the program
   */
  private static @Nullable String first(List<Word> words, boolean program) {
    boolean shell = false;
    for (int i = 0; i < words.size(); i++) {
      Word word = words.get(i);
      if (OTHERS.matcher(word.text()).matches()) {
        return null;
      }
      shell |= SHELL.matcher(word.text()).matches();
      if (shell && word.text().matches("-[a-z]*c")) {
        i++; // The next word is for the shell; those behind it are not.
      } else if (!word.quoted()
          && (((i > 0 || !program) && OPERATOR.matcher(word.text()).matches())
              || PART.matcher(word.text()).find())) {
        return symbol(word.text());
      }
    }
    return null;
  }
}
