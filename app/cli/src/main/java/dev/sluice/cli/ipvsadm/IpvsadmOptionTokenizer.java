package dev.sluice.cli.ipvsadm;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the options of an ipvsadm command line, by the rules of popt, the library that
 * ipvsadm uses:
 *
 * <ul>
 *   <li>Short options can be combined ({@code -Lnc}).
 *   <li>A value may be attached to its option ({@code -w3}, {@code --weight=3}).
 *   <li>An optional value is the next token, unless that token begins with a dash.
 *   <li>Long options cannot be abbreviated.
 *   <li>Other tokens are collected as operands, and {@code --} ends the options.
 * </ul>
 *
 * <p>{@link IpvsadmParser} reads the options one at a time, because ipvsadm reports the first error
 * and ignores the rest of the line.
 */
final class IpvsadmOptionTokenizer {
  private final List<String> tokens;
  private final List<String> operands = new ArrayList<>();
  private final ArrayDeque<Character> pendingShortOptions = new ArrayDeque<>();
  private String token = "";
  private int next;
  private @Nullable String value;

  /**
   * Whether the command adds or edits a server. In that case -b means --fullnat instead of
   * --sched-flags.
   */
  private boolean serverCommand;

  IpvsadmOptionTokenizer(List<String> tokens) {
    this.tokens = List.copyOf(tokens);
  }

  /** Returns the next option, or null at the end of the line. */
  @Nullable IpvsadmOption next() throws IpvsadmUsageException {
    value = null;
    if (!pendingShortOptions.isEmpty()) {
      return shortOption();
    }
    while (next < tokens.size()) {
      token = tokens.get(next++);
      if (token.equals("--")) {
        operands.addAll(tokens.subList(next, tokens.size()));
        next = tokens.size();
      } else if (token.startsWith("--")) {
        return longOption();
      } else if (token.length() > 1 && token.charAt(0) == '-') {
        for (int i = 1; i < token.length(); i++) {
          pendingShortOptions.add(token.charAt(i));
        }
        return shortOption();
      } else {
        operands.add(token);
      }
    }
    return null;
  }

  /** Returns the value of the option that was read last. */
  String value() {
    return String.valueOf(value);
  }

  /** Returns the optional value of the option that was read last, or null if it has none. */
  @Nullable String optionalValue() {
    return value;
  }

  /** Returns the tokens read so far that are neither options nor their values. */
  List<String> operands() {
    return List.copyOf(operands);
  }

  private IpvsadmOption shortOption() throws IpvsadmUsageException {
    char letter = pendingShortOptions.remove();
    IpvsadmOption option =
        letter == 'b' && serverCommand ? IpvsadmOption.FULL_NAT : IpvsadmOption.ofLetter(letter);
    if (option == null) {
      throw unknown(token);
    }
    serverCommand |= option == IpvsadmOption.ADD_SERVER || option == IpvsadmOption.EDIT_SERVER;
    if (option.argument() == IpvsadmOption.Argument.NONE) {
      return option;
    }
    String attachedValue = null;
    if (!pendingShortOptions.isEmpty()) {
      var rest = new StringBuilder();
      pendingShortOptions.forEach(rest::append);
      pendingShortOptions.clear();
      attachedValue = rest.charAt(0) == '=' ? rest.substring(1) : rest.toString();
    }
    takeValue(option, attachedValue);
    return option;
  }

  private IpvsadmOption longOption() throws IpvsadmUsageException {
    int equals = token.indexOf('=');
    String name = token.substring(2, equals < 0 ? token.length() : equals);
    IpvsadmOption option = IpvsadmOption.ofLongName(name);
    if (option == null || (equals >= 0 && option.argument() == IpvsadmOption.Argument.NONE)) {
      throw unknown(token);
    }
    serverCommand |= option == IpvsadmOption.ADD_SERVER || option == IpvsadmOption.EDIT_SERVER;
    if (option.argument() != IpvsadmOption.Argument.NONE) {
      takeValue(option, equals < 0 ? null : token.substring(equals + 1));
    }
    return option;
  }

  private void takeValue(IpvsadmOption option, @Nullable String attachedValue)
      throws IpvsadmUsageException {
    boolean optional = option.argument() == IpvsadmOption.Argument.OPTIONAL;
    if (attachedValue != null) {
      value = attachedValue;
    } else if (next < tokens.size() && !(optional && tokens.get(next).startsWith("-"))) {
      value = tokens.get(next++);
    } else if (!optional) {
      throw IpvsadmUsageException.refused(token + ": missing argument");
    }
  }

  private static IpvsadmUsageException unknown(String token) {
    return IpvsadmUsageException.refused(token + ": unknown option");
  }
}
