package dev.sluice.sync.key;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the IDs of a director's keys as the server name (SNI) of a TLS handshake (RFC 6066 3),
 * for example {@code 01ab….23cd….sluice}. During a key rotation, the accepting side uses this list
 * to choose a key that both sides have.
 */
final class SniKeyIds {
  private static final String SUFFIX = "sluice";

  private SniKeyIds() {}

  static List<SNIServerName> encode(List<ClusterKey> keys) {
    var name = new StringBuilder();
    keys.forEach(key -> name.append(key.id()).append('.'));
    return List.of(new SNIHostName(name.append(SUFFIX).toString()));
  }

  /** Returns whether a client has requested a server name in this format, as a director does. */
  static boolean isDirectorName(List<SNIServerName> names) {
    return !labels(names).isEmpty();
  }

  /** Returns the newest local key that the other side also has, or null if there is none. */
  static @Nullable ClusterKey findCommonKey(List<SNIServerName> names, List<ClusterKey> localKeys) {
    List<String> remoteIds = labels(names);
    return localKeys.reversed().stream()
        .filter(k -> remoteIds.contains(k.id()))
        .findFirst()
        .orElse(null);
  }

  private static List<String> labels(List<SNIServerName> names) {
    if (names.isEmpty()) {
      return List.of();
    }
    String name = new String(names.getFirst().getEncoded(), StandardCharsets.US_ASCII);
    return name.endsWith("." + SUFFIX) ? Arrays.asList(name.split("\\.")) : List.of();
  }
}
