package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ExitCode;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.linux.DecodedText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code ipvsadm -R} and {@code ipvsadm-restore}, which read one ipvsadm command from
 * each line and apply the commands in batches. The program's name may be omitted, and lines that
 * begin with {@code #} are comments.
 *
 * <p>With {@code -R}, the first line that cannot be parsed ends the restore, and the earlier lines
 * stay in effect. A line that the table refuses does not end it, unless the table is full. {@code
 * ipvsadm-restore} replaces the table, so it parses all lines before it changes anything. Each
 * error message names its line.
 *
 * <p>{@link IpvsadmCommand} uses an instance once, on the main thread.
 */
final class IpvsadmRuleRestorer {
  /**
   * The maximum number of changes in one request. Lines that are already available are batched,
   * because the daemon compares the whole table for each request. A change takes about 400
   * characters, and a request may have eight million.
   */
  private static final int MAX_BATCH_SIZE = 5000;

  /** More than the data plane's maxima of services and servers together. */
  private static final int MAX_LINES = 250_000;

  private static final int MAX_LINE_CHARS = 4096;
  private static final int MAX_CHARS = 32 << 20;

  private final IpvsAccess table;
  private final NameLookup names;
  private final PrintStream err;
  private final List<Rule> rules = new ArrayList<>();
  private int lineNumber;
  private int characters;
  private boolean afterReturn;
  private int exitCode = ExitCode.OK;

  /** A parsed input line, with its number and text for error messages. */
  private record Rule(int line, String text, IpvsChange change) {}

  IpvsadmRuleRestorer(IpvsAccess table, NameLookup names, PrintStream err) {
    this.table = table;
    this.names = names;
    this.err = err;
  }

  /**
   * Adds the rules to the table whenever the input pauses, and returns the exit code. A file never
   * pauses, so one above a limit changes nothing.
   */
  int add(InputStream input) {
    try {
      BufferedReader in = DecodedText.reader(input);
      for (String line = readLine(in); line != null && parseLine(line); line = readLine(in)) {
        if (!in.ready() && !sendRules()) {
          return exitCode;
        }
      }
    } catch (LimitException e) {
      err.println(
          e.getMessage()
              + "; nothing was applied from line "
              + (rules.isEmpty() ? lineNumber : rules.getFirst().line())
              + " on");
      return IpvsadmUsageException.REFUSED;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the rules to restore", e);
    }
    boolean _ = sendRules();
    return exitCode;
  }

  /**
   * Replaces the table and returns the exit code. If a line cannot be parsed, the table stays
   * unchanged.
   */
  int replace(InputStream input) {
    try {
      BufferedReader in = DecodedText.reader(input);
      for (String line = readLine(in); line != null; line = readLine(in)) {
        if (!parseLine(line)) {
          err.println("sluice: no rule was changed");
          return exitCode;
        }
      }
    } catch (LimitException e) {
      err.println(e.getMessage() + "; no rule was changed");
      return IpvsadmUsageException.REFUSED;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the rules to restore", e);
    }
    IpvsChange flush = IpvsChange.ofAll(IpvsChange.Operation.FLUSH);
    IpvsOutcome emptied = table.change(List.of(flush)).getFirst();
    if (!emptied.done()) {
      err.println(IpvsadmErrorMessages.text(flush.operation(), emptied));
      return IpvsadmUsageException.REFUSED;
    }
    boolean _ = sendRules();
    return exitCode;
  }

  /** Thrown for input above a limit, which is probably not a list of rules. */
  private static final class LimitException extends Exception {
    private static final long serialVersionUID = 1L;

    LimitException(String fact) {
      super("sluice: " + fact);
    }
  }

  /** Reads and counts a line, which may end in LF, CR LF or CR. Returns null at the end. */
  private @Nullable String readLine(BufferedReader in) throws IOException, LimitException {
    int c = in.read();
    c = afterReturn && c == '\n' ? in.read() : c;
    if (c < 0) {
      return null;
    }
    if (++lineNumber > MAX_LINES) {
      throw new LimitException("the input has more than " + MAX_LINES + " lines");
    }
    var line = new StringBuilder();
    for (; c >= 0 && c != '\n' && c != '\r'; c = in.read()) {
      if (line.append((char) c).length() > MAX_LINE_CHARS) {
        throw new LimitException(
            "line " + lineNumber + " has more than " + MAX_LINE_CHARS + " characters");
      }
    }
    // Waiting for an LF would block, and one that stays unread would look like a further line.
    afterReturn = c == '\r';
    if (afterReturn && in.ready()) {
      in.mark(1);
      afterReturn = false;
      if (in.read() != '\n') {
        in.reset();
      }
    }
    characters += line.length();
    if (characters > MAX_CHARS) {
      throw new LimitException("the input is larger than " + (MAX_CHARS >> 20) + " MB");
    }
    return line.toString();
  }

  /** Applies the queued rules. Returns false if the table is full, which ends the restore. */
  private boolean sendRules() {
    while (!rules.isEmpty()) {
      if (!sendBatch()) {
        if (!rules.isEmpty()) {
          err.println(
              "sluice: the table is full; nothing was applied from line "
                  + rules.getFirst().line()
                  + " on");
        }
        return false;
      }
    }
    return true;
  }

  /**
   * Parses a line and queues its rule. Prints the error and returns false if the line is invalid.
   */
  private boolean parseLine(String line) {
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
      rules.add(new Rule(lineNumber, line, change(words)));
      return true;
    } catch (IpvsadmUsageException e) {
      exitCode = e.exitCode();
      err.println(e.text());
      err.println(describeLine(lineNumber, line));
      String odd = nonAsciiHint(line);
      if (odd != null) {
        err.println(odd);
      }
      return false;
    }
  }

  private IpvsChange change(List<String> words) throws IpvsadmUsageException {
    return switch (IpvsadmParser.parse(words, names)) {
      case ParsedIpvsadmCommand.Change(IpvsChange change) -> change;
      case ParsedIpvsadmCommand.List _,
          ParsedIpvsadmCommand.LocalAddresses _,
          ParsedIpvsadmCommand.Save _,
          ParsedIpvsadmCommand.Restore _,
          ParsedIpvsadmCommand.StartDaemon _,
          ParsedIpvsadmCommand.StopDaemon _,
          ParsedIpvsadmCommand.Help _,
          ParsedIpvsadmCommand.Version _ ->
          throw IpvsadmUsageException.usage("not a rule to restore: " + String.join(" ", words));
    };
  }

  private static String describeLine(int number, String line) {
    String shown = line.strip();
    return "sluice: line "
        + number
        + ": "
        + (shown.length() > 120 ? shown.substring(0, 119) + "…" : shown);
  }

  /**
   * Returns a hint about the line's first non-ASCII character, or null if it has none. A character
   * that only resembles a dash or a space is the likely cause of an error.
   */
  private static @Nullable String nonAsciiHint(String line) {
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

  /**
   * Applies the next batch of queued rules. A refused rule is reported, and does not stop the
   * others. Returns false if the table had no room for a rule.
   */
  private boolean sendBatch() {
    List<Rule> batch = rules.subList(0, Math.min(MAX_BATCH_SIZE, rules.size()));
    List<IpvsOutcome> outcomes = table.restore(batch.stream().map(Rule::change).toList());
    for (int i = 0; i < outcomes.size(); i++) {
      if (outcomes.get(i).done()) {
        IpvsadmErrorMessages.note(outcomes.get(i)).ifPresent(err::println);
      } else {
        Rule rule = batch.get(i);
        err.println(IpvsadmErrorMessages.text(rule.change().operation(), outcomes.get(i)));
        err.println(describeLine(rule.line(), rule.text()));
        exitCode = IpvsadmUsageException.REFUSED;
      }
    }
    batch.clear();
    return outcomes.stream().noneMatch(o -> o.result() == IpvsOutcome.Result.NO_ROOM);
  }
}
