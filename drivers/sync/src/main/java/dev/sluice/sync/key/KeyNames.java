package dev.sluice.sync.key;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the keys that a director has as the server name of a TLS handshake (RFC 6066 3): {@code
 * 01ab….23cd….sluice}.
 */
final class KeyNames {
  private static final String END = "sluice";

  private KeyNames() {}

  static List<SNIServerName> of(List<ClusterKey> keys) {
    var name = new StringBuilder();
    keys.forEach(key -> name.append(key.id()).append('.'));
    return List.of(new SNIHostName(name.append(END).toString()));
  }

  /** Whether a client asks for a director. */
  static boolean askFor(List<SNIServerName> names) {
    return !words(names).isEmpty();
  }

  /** The newest of our keys that the other side has, too; null: there is none. */
  static @Nullable ClusterKey common(List<SNIServerName> names, List<ClusterKey> ours) {
    List<String> theirs = words(names);
    return ours.reversed().stream().filter(k -> theirs.contains(k.id())).findFirst().orElse(null);
  }

  private static List<String> words(List<SNIServerName> names) {
    if (names.isEmpty()) {
      return List.of();
    }
    String name = new String(names.getFirst().getEncoded(), StandardCharsets.US_ASCII);
    return name.endsWith("." + END) ? Arrays.asList(name.split("\\.")) : List.of();
  }
}
