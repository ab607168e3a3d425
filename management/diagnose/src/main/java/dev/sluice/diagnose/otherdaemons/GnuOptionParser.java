package dev.sluice.diagnose.otherdaemons;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a command line as getopt_long(3) does, so that {@link KeepalivedOptions} accepts what
 * keepalived accepts.
 *
 * <ul>
 *   <li>Short options can be combined ({@code -nlD}), and a value may be attached to its letter
 *       ({@code -fFILE}).
 *   <li>Long options may be abbreviated as long as that is unambiguous ({@code --use FILE}).
 *   <li>An optional value must be attached ({@code -tLOG}, {@code --config-test=LOG}).
 *   <li>Options and operands can be mixed, and {@code --} ends the options.
 * </ul>
 */
public final class GnuOptionParser {
  /** Whether an option takes a value. */
  public enum Argument {
    NONE,
    REQUIRED,
    OPTIONAL
  }

  /**
   * The definition of one option.
   *
   * @param letter the short option, or 0 if there is none
   * @param name the long option, without dashes
   */
  public record Option(char letter, String name, Argument argument) {}

  /**
   * An option as it was given on the command line.
   *
   * @param value the option's value, or null if none was given
   */
  public record Given(Option option, @Nullable String value) {}

  /** A parsed command line: the options in their order, and the remaining arguments. */
  public record Line(List<Given> options, List<String> operands) {
    public Line {
      options = List.copyOf(options);
      operands = List.copyOf(operands);
    }
  }

  /** Thrown for an invalid command line. The message names the argument and the reason. */
  public static final class BadLineException extends Exception {
    private static final long serialVersionUID = 1L;

    BadLineException(String message) {
      super(message);
    }
  }

  private final List<Option> table;

  /** A parser for these options. */
  public GnuOptionParser(List<Option> table) {
    this.table = List.copyOf(table);
  }

  /** Parses a command line into options and operands. */
  public Line parse(List<String> args) throws BadLineException {
    List<Given> options = new ArrayList<>();
    List<String> operands = new ArrayList<>();
    for (int i = 0; i < args.size(); i++) {
      String arg = args.get(i);
      @Nullable String next = i + 1 < args.size() ? args.get(i + 1) : null;
      if (arg.equals("--")) {
        operands.addAll(args.subList(i + 1, args.size()));
        break;
      } else if (arg.startsWith("--")) {
        i += longOption(arg.substring(2), next, options);
      } else if (arg.length() > 1 && arg.charAt(0) == '-') {
        i += shortOptions(arg, next, options);
      } else {
        operands.add(arg);
      }
    }
    return new Line(options, operands);
  }

  /** Parses one long option, and returns the number of following arguments that it consumed. */
  private int longOption(String text, @Nullable String next, List<Given> into)
      throws BadLineException {
    int equals = text.indexOf('=');
    String name = equals < 0 ? text : text.substring(0, equals);
    @Nullable String attachedValue = equals < 0 ? null : text.substring(equals + 1);
    Option option = byName(name);
    if (option.argument() == Argument.NONE && attachedValue != null) {
      throw new BadLineException("option '--" + option.name() + "' takes no value");
    }
    boolean fromNext = option.argument() == Argument.REQUIRED && attachedValue == null;
    if (fromNext && next == null) {
      throw new BadLineException("option '--" + option.name() + "' needs a value");
    }
    into.add(new Given(option, fromNext ? next : attachedValue));
    return fromNext ? 1 : 0;
  }

  /**
   * Parses a group of short options, and returns the number of following arguments that it
   * consumed.
   */
  private int shortOptions(String arg, @Nullable String next, List<Given> into)
      throws BadLineException {
    for (int i = 1; i < arg.length(); i++) {
      Option option = byLetter(arg.charAt(i));
      if (option.argument() == Argument.NONE) {
        into.add(new Given(option, null));
        continue;
      }
      @Nullable String rest = i + 1 < arg.length() ? arg.substring(i + 1) : null;
      if (rest != null || option.argument() == Argument.OPTIONAL) {
        into.add(new Given(option, rest));
        return 0;
      }
      if (next == null) {
        throw new BadLineException("option '-" + option.letter() + "' needs a value");
      }
      into.add(new Given(option, next));
      return 1;
    }
    return 0;
  }

  private Option byLetter(char letter) throws BadLineException {
    for (Option option : table) {
      if (option.letter() == letter && letter != 0) {
        return option;
      }
    }
    throw new BadLineException("there is no option '-" + letter + "'");
  }

  private Option byName(String name) throws BadLineException {
    List<Option> begin = new ArrayList<>();
    for (Option option : table) {
      if (option.name().equals(name)) {
        return option;
      }
      if (option.name().startsWith(name)) {
        begin.add(option);
      }
    }
    if (begin.isEmpty() || name.isEmpty()) {
      throw new BadLineException("there is no option '--" + name + "'");
    }
    if (begin.size() > 1) {
      var names = begin.stream().map(o -> "--" + o.name()).toList();
      throw new BadLineException(
          "option '--" + name + "' is ambiguous: " + String.join(", ", names));
    }
    return begin.getFirst();
  }
}
