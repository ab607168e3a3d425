package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The proxy for a URL: that of the keyword {@code proxy}, or else from {@code https_proxy} and
 * {@code no_proxy} as curl reads them.
 *
 * @param login {@code USER:PASSWORD}; null: none
 */
record HttpProxy(String host, int port, @Nullable String login) {
  /** As with curl. */
  private static final int DEFAULT_PORT = 1080;

  private static final int LONGEST_LOGIN = 4096;

  /** Login, host and port. {@link URI} finds none of them if the host has an underscore. */
  private static final Pattern AUTHORITY =
      Pattern.compile("(?s)(?:(.*)@)?([\\w.-]+|\\[.+])(?::(\\d{1,5})?)?");

  /** Null: connect directly. */
  static @Nullable HttpProxy of(
      URI url, FloatingAddress.@Nullable Proxy written, Map<String, String> environment)
      throws Refusal {
    if (written != null) {
      HttpProxy at = parse(written.url().toString());
      Path file = written.loginFile();
      return file == null ? at : new HttpProxy(at.host, at.port, login(file));
    }
    if (Stream.of(variable("no_proxy", environment).split("[,\\s]+"))
        .anyMatch(entry -> excludes(entry, url))) {
      return null;
    }
    String value = variable("https_proxy", environment);
    if (!value.isEmpty() && url.getScheme().equalsIgnoreCase("https")) {
      return parse(value);
    }
    // Java's own options, such as https.proxyHost.
    return ProxySelector.getDefault().select(url).getFirst().address()
            instanceof InetSocketAddress at
        ? new HttpProxy(at.getHostString(), at.getPort(), null)
        : null;
  }

  private static String login(Path file) throws Refusal {
    String name = "proxy_login_file " + file;
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new Refusal(Reason.DENIED, name + " is not a regular file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(LONGEST_LOGIN + 1);
      String login = new String(bytes, StandardCharsets.UTF_8).replace("\uFEFF", "").strip();
      if (bytes.length > LONGEST_LOGIN || !login.matches("(?=[^:]+:)[^\\p{Cc}\\uFFFD]+")) {
        throw new Refusal(Reason.DENIED, name + " has to contain one line in UTF-8, USER:PASSWORD");
      }
      return login;
    } catch (IOException e) {
      throw new Refusal(Reason.DENIED, "cannot read " + name + ": " + FileError.reason(e));
    }
  }

  private static String variable(String name, Map<String, String> environment) {
    String value = environment.getOrDefault(name, "").strip();
    return value.isEmpty()
        ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "").strip()
        : value;
  }

  private static HttpProxy parse(String value) throws Refusal {
    try {
      URI url = URI.create(value.contains("://") ? value : "http://" + value);
      Matcher parts = AUTHORITY.matcher(Objects.requireNonNullElse(url.getAuthority(), ""));
      if ("http".equalsIgnoreCase(url.getScheme()) && parts.matches()) {
        int port = parts.group(3) == null ? DEFAULT_PORT : Integer.parseInt(parts.group(3));
        if (port <= 0xffff) {
          return new HttpProxy(bare(parts.group(2)), port, parts.group(1));
        }
      }
    } catch (IllegalArgumentException _) {
      // Its message would quote the password.
    }
    throw new Refusal(
        Reason.DENIED,
        "https_proxy in sluice's environment has to be http://[USER:PASSWORD@]HOST:PORT");
  }

  private static boolean excludes(String entry, URI url) {
    if (entry.equals("*")) {
      return true;
    }
    String host = bare(url.getHost());
    String pattern = bare(entry);
    try {
      return Networks.contains(pattern, InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException _) {
      return host.equals(pattern) || host.endsWith("." + pattern);
    }
  }

  /** Without brackets, a leading wildcard, and dots at either end. */
  private static String bare(String host) {
    return host.toLowerCase(Locale.ROOT).replaceAll("^\\*?\\.|\\.$|[\\[\\]]", "");
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
