package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.check.HttpBodyDigester;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.config.model.check.Checker;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice genhash}, the equivalent of keepalived's genhash. It fetches a page as
 * an HTTP_GET or SSL_GET health check does, and prints the MD5 digest that the check is to expect.
 */
public final class GenhashCommand implements Subcommand {
  private static final Map<String, Checker.HttpVersion> PROTOCOLS =
      Map.of(
          "1.0", Checker.HttpVersion.HTTP_1_0,
          "1.0c", Checker.HttpVersion.HTTP_1_0_CLOSE,
          "1.1", Checker.HttpVersion.HTTP_1_1);

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Fetches a page as a health check does, and prints the MD5 hash of its body,"
                + " like keepalived's genhash. Use the hash as the 'digest' of a url block.");
    Declare.value(spec, "-s", "--server", "ADDRESS", "the real server's address");
    Declare.value(spec, "-p", "--port", "PORT", "the server's port (default: 80, or 443 with -S)");
    Declare.value(spec, "-u", "--url", "PATH", "the path of the page (default: /)");
    Declare.value(spec, "-V", "--use-virtualhost", "NAME", "the value of the Host header");
    Declare.value(
        spec,
        "-P",
        "--protocol",
        "VERSION",
        "the HTTP version: 1.0, 1.0c (with Connection: close) or 1.1");
    Declare.value(spec, "-t", "--timeout", "SECONDS", "timeout in seconds (default: 5)");
    Declare.value(spec, "-m", "--fwmark", "MARK", "firewall mark of the connection");
    Declare.flag(spec, "-S", "--use-ssl", "connect with TLS");
    Declare.flag(spec, "-I", "--use-sni", "send the virtual host in the TLS handshake (SNI)");
    Declare.flag(spec, "-v", "--verbose", "print details of the response to stderr");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Compute the digest of a server's health page",
            "sluice genhash -s 192.0.2.21 -p 80 -u /health"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String server = line.matchedOptionValue("-s", (String) null);
    if (server == null) {
      throw CommandException.usage("genhash: -s ADDRESS is required");
    }
    boolean tls = line.hasMatchedOption("-S");
    var to =
        new Checker.Connection(
            address(server),
            intOption(line, "-p", tls ? 443 : 80, 1, 65535),
            null,
            0,
            null,
            intOption(line, "-m", 0, 0, Integer.MAX_VALUE),
            Duration.ofSeconds(intOption(line, "-t", 5, 1, 3600)));
    String protocol = line.matchedOptionValue("-P", "1.0");
    Checker.HttpVersion version = PROTOCOLS.get(protocol.toLowerCase(java.util.Locale.ROOT));
    if (version == null) {
      throw CommandException.usage("genhash: -P " + protocol + ": 1.0, 1.0c or 1.1");
    }
    HttpBodyDigester.Result answer =
        HttpBodyDigester.fetch(
            to,
            tls,
            line.hasMatchedOption("-I"),
            line.<@Nullable String>matchedOptionValue("-V", null),
            version,
            line.matchedOptionValue("-u", "/"));
    return printResult(answer, line.hasMatchedOption("-v"), context);
  }

  private static int printResult(HttpBodyDigester.Result answer, boolean verbose, Context context) {
    String digest = answer.digest();
    if (digest == null) {
      context.terminal().err().println("genhash: " + answer.evidence());
      return ExitCode.FAILED;
    }
    if (verbose) {
      context
          .terminal()
          .err()
          .println(
              "HTTP %d, %d bytes, %.1f ms"
                  .formatted(answer.status(), answer.bodyBytes(), answer.totalNanos() / 1e6));
    }
    context.terminal().out().println(digest);
    return ExitCode.OK;
  }

  private static InetAddress address(String text) {
    try {
      return InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          "genhash: -s " + text + ": expected an address, not a host name");
    }
  }

  private static int intOption(ParseResult line, String option, int otherwise, int from, int to) {
    String text = line.matchedOptionValue(option, (String) null);
    if (text == null) {
      return otherwise;
    }
    try {
      int value = Integer.parseInt(text);
      if (value >= from && value <= to) {
        return value;
      }
    } catch (NumberFormatException e) {
      // The usage error below reports this case too.
    }
    throw CommandException.usage(
        "genhash: " + option + " " + text + ": expected a number from " + from + " to " + to);
  }
}
