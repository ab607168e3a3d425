package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ExitCode;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsOutcome;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * {@code ipvsadm -R}: a command per line; the program's name before it may be left out. Lines that
 * begin with {@code #} are comments. The first line that is none ends it, with what stood before in
 * effect; a line that is refused does not. {@code ipvsadm-restore} replaces the table, and so reads
 * everything first. Each complaint names its line.
 */
final class Restore {
  /**
   * So many changes go to the daemon at once, where the lines are there already: each time it
   * compares the whole table. Some 400 characters each, of the eight million that a request may
   * have.
   */
  private static final int BATCH = 5000;

  private final IpvsAccess table;
  private final NameLookup names;
  private final PrintStream err;
  private final List<Rule> rules = new ArrayList<>();
  private int number;
  private int code = ExitCode.OK;

  /** A line and what it asks for. */
  private record Rule(int line, String text, IpvsChange change) {}

  Restore(IpvsAccess table, NameLookup names, PrintStream err) {
    this.table = table;
    this.names = names;
    this.err = err;
  }

  /** Adds rules to the table as they come; answers the exit code. */
  int add(BufferedReader in) {
    try {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (!take(line)) {
          send();
          return code;
        }
        if (rules.size() >= BATCH || !in.ready()) {
          send();
        }
      }
      send();
      return code;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the rules to restore", e);
    }
  }

  /** Replaces the table, unless a line cannot be read: then it stays. */
  int replace(BufferedReader in) {
    try {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (!take(line)) {
          err.println("sluice: no rule was changed");
          return code;
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the rules to restore", e);
    }
    IpvsChange flush = IpvsChange.ofAll(IpvsChange.Operation.FLUSH);
    IpvsOutcome emptied = table.change(List.of(flush)).getFirst();
    if (!emptied.done()) {
      err.println(ErrorMessages.text(flush.operation(), emptied));
      return UsageError.REFUSED;
    }
    while (!rules.isEmpty()) {
      send();
    }
    return code;
  }

  /** Reads a line; false: it is no rule, which is said. */
  private boolean take(String line) {
    number++;
    if (line.stripLeading().startsWith("#")) {
      return true;
    }
    List<String> words =
        Arrays.stream(line.split("[ \\t]+", -1)).filter(w -> !w.isEmpty()).toList();
    if (!words.isEmpty() && words.getFirst().equals("ipvsadm")) {
      words = words.subList(1, words.size());
    }
    if (words.isEmpty()) {
      return true;
    }
    try {
      rules.add(new Rule(number, line, change(words)));
      return true;
    } catch (UsageError e) {
      code = e.exitCode();
      err.println(e.text());
      err.println(place(number, line));
      String odd = foreign(line);
      if (odd != null) {
        err.println(odd);
      }
      return false;
    }
  }

  private IpvsChange change(List<String> words) throws UsageError {
    return switch (Grammar.parse(words, names)) {
      case IpvsCommand.Change(IpvsChange change) -> change;
      case IpvsCommand.List _,
          IpvsCommand.LocalAddresses _,
          IpvsCommand.Save _,
          IpvsCommand.Restore _,
          IpvsCommand.StartDaemon _,
          IpvsCommand.StopDaemon _,
          IpvsCommand.Help _,
          IpvsCommand.Version _ ->
          throw UsageError.usage("not a rule to restore: " + String.join(" ", words));
    };
  }

  private static String place(int number, String line) {
    String shown = line.strip();
    return "sluice: line "
        + number
        + ": "
        + (shown.length() > 120 ? shown.substring(0, 119) + "…" : shown);
  }

  /** Rules are plain characters: what looks like one, a dash or a blank, is the likely cause. */
  private static @Nullable String foreign(String line) {
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (c >= 0x7f) {
        return String.format(
            Locale.ROOT,
            "sluice: character %d is not plain ASCII: %s (U+%04X); type the line again",
            i + 1,
            String.valueOf(Character.getName(c)).toLowerCase(Locale.ROOT),
            (int) c);
      }
    }
    return null;
  }

  /** Makes the next changes; refused ones are reported, and the others go on. */
  private void send() {
    if (rules.isEmpty()) {
      return;
    }
    List<Rule> now = rules.subList(0, Math.min(BATCH, rules.size()));
    List<IpvsOutcome> outcomes = table.change(now.stream().map(Rule::change).toList());
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i).done()) {
        ErrorMessages.note(outcomes.get(i)).ifPresent(err::println);
      } else {
        Rule rule = now.get(i);
        err.println(ErrorMessages.text(rule.change().operation(), outcomes.get(i)));
        err.println(place(rule.line(), rule.text()));
        code = UsageError.REFUSED;
      }
    }
    now.clear();
  }
}
