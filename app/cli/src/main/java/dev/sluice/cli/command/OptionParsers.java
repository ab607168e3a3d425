package dev.sluice.cli.command;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.trace.LogLevelAnswer;
import dev.sluice.daemon.process.RunOptions.PlaneKind;
import dev.sluice.linux.SpellingSuggestions;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates option values, such as paths, endpoints and the log level. Both command
 * lines that start a daemon use it ({@code sluice run} and keepalived's syntax), and other
 * subcommands use it for their paths. An invalid value causes a {@link CommandException}.
 */
public final class OptionParsers {
  private static final List<String> XDP_MODES = List.of("auto", "native", "generic", "tc");
  private static final List<String> LOG_LEVELS = LogLevelAnswer.LEVELS;
  private static final List<String> PLANES = List.of("auto", "xdp", "ipvs", "none");

  private static final Pattern ENDPOINT =
      Pattern.compile("(?:\\[([0-9a-fA-F:.]+)]|([0-9.]+)):([0-9]{1,5})");

  private OptionParsers() {}

  /** Parses {@code --plane}. Returns null if the option is absent. */
  public static @Nullable PlaneKind plane(@Nullable String word) {
    if (word == null) {
      return null;
    }
    return switch (word) {
      case "auto" -> PlaneKind.AUTO;
      case "xdp" -> PlaneKind.XDP;
      case "none" -> PlaneKind.NONE;
      case "ipvs" -> PlaneKind.IPVS;
      default -> throw unknown("--plane", word, PLANES);
    };
  }

  /** Validates {@code --xdp-mode}. Returns {@code auto} if the option is absent. */
  public static String xdpMode(@Nullable String word) {
    if (word == null) {
      return "auto";
    }
    if (!XDP_MODES.contains(word)) {
      throw unknown("--xdp-mode", word, XDP_MODES);
    }
    return word;
  }

  /** Parses {@code --log-level}. Returns {@code otherwise} if the option is absent. */
  public static Level logLevel(@Nullable String word, Level otherwise) {
    if (word == null) {
      return otherwise;
    }
    return switch (word) {
      case "error" -> Level.ERROR;
      case "warning" -> Level.WARNING;
      case "info" -> Level.INFO;
      case "debug" -> Level.DEBUG;
      default -> throw unknown("--log-level", word, LOG_LEVELS);
    };
  }

  /**
   * Returns the absolute path of {@code -f}, which must be a readable file, or null if the option
   * is absent.
   */
  public static @Nullable Path configFile(@Nullable String word) {
    if (word == null) {
      return null;
    }
    Path file = path("-f", word);
    if (Files.isDirectory(file)) {
      throw CommandException.failed(file + " is a directory; name the file in it");
    }
    if (!Files.exists(file)) {
      throw CommandException.failed("there is no file " + file);
    }
    if (!Files.isReadable(file)) {
      throw CommandException.failed("no permission to read " + file + "; run as root");
    }
    return file;
  }

  /** Parses the value of a path option, and returns it as an absolute path. */
  public static Path path(String option, String word) {
    return pathAsGiven(option, word).toAbsolutePath().normalize();
  }

  /** Parses a path that may be relative to something else than the working directory. */
  public static Path pathAsGiven(String option, String word) {
    try {
      return Path.of(word).normalize();
    } catch (InvalidPathException e) {
      throw CommandException.usage(option + " '" + word + "': not a path");
    }
  }

  /**
   * Parses an address with a port, such as {@code 127.0.0.1:9180}. Returns null if the option is
   * absent.
   */
  public static @Nullable InetSocketAddress endpoint(String option, @Nullable String word) {
    if (word == null) {
      return null;
    }
    var parts = ENDPOINT.matcher(word);
    try {
      if (parts.matches()) {
        String address = parts.group(1) == null ? parts.group(2) : parts.group(1);
        return new InetSocketAddress(
            InetAddress.ofLiteral(address), Integer.parseInt(parts.group(3)));
      }
    } catch (IllegalArgumentException e) {
      // The address or the port is invalid, which the usage error below reports.
    }
    throw CommandException.usage(
        option + " '" + word + "': expected an address with a port, as 127.0.0.1:9180");
  }

  private static CommandException unknown(String option, String word, List<String> known) {
    Optional<String> meant = SpellingSuggestions.forCommandWord(word, known);
    return CommandException.usage(
        option
            + " '"
            + word
            + "': expected "
            + String.join(", ", known)
            + meant.map(m -> "; did you mean '" + m + "'?").orElse(""));
  }
}
