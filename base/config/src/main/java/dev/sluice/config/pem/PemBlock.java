package dev.sluice.config.pem;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The contents between {@code -----BEGIN LABEL-----} and {@code -----END LABEL-----} (RFC 7468).
 * Other text may stand around it, as {@code openssl x509 -text} and {@code pkcs12} write it.
 */
final class PemBlock {
  private static final String BEGIN = "-----BEGIN ";
  private static final String END = "-----END ";
  private static final String DASHES = "-----";

  private final String label;
  private final Map<String, String> headers;
  private final byte[] der;

  private PemBlock(String label, Map<String, String> headers, byte[] der) {
    this.label = label;
    this.headers = headers;
    this.der = der;
  }

  String label() {
    return label;
  }

  /** Returns the legacy headers (RFC 1421, 4.6), such as {@code DEK-Info}. */
  Map<String, String> headers() {
    return headers;
  }

  byte[] der() {
    return der;
  }

  /**
   * Parses all blocks in a text. A block that has no end line or is not valid Base64 is skipped.
   */
  static List<PemBlock> parseAll(String text) {
    List<PemBlock> blocks = new ArrayList<>();
    String label = null;
    Map<String, String> headers = new HashMap<>();
    var body = new StringBuilder();
    for (String each : text.lines().toList()) {
      String line = each.strip();
      if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
        label = line.substring(BEGIN.length(), line.length() - DASHES.length());
        headers = new HashMap<>();
        body.setLength(0);
      } else if (label != null && line.startsWith(END)) {
        byte[] der = decoded(body.toString());
        if (der != null) {
          blocks.add(new PemBlock(label, headers, der));
        }
        label = null;
      } else if (label != null) {
        int colon = line.indexOf(':');
        if (colon > 0) {
          headers.put(line.substring(0, colon), line.substring(colon + 1).strip());
        } else {
          body.append(line);
        }
      }
    }
    return blocks;
  }

  private static byte @Nullable [] decoded(String body) {
    try {
      return Base64.getDecoder().decode(body);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
