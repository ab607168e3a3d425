package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A script, certificate or other file that a configuration names, as a rollout copies it.
 *
 * @param text the contents, with the path relative to the configuration's folder as their name
 * @param permissions such as {@code rwxr-x---}
 * @param owner the name of the owner, or null for the daemon's user
 * @param group the name of the group, or null for the default group
 */
@Json
public record SuppliedFile(
    FileText text, String permissions, @Nullable String owner, @Nullable String group) {
  /** Returns whether the file has a private key in PEM, perhaps beside a certificate. */
  public boolean holdsPrivateKey() {
    return new String(text.bytes(), StandardCharsets.ISO_8859_1).contains("PRIVATE KEY-----");
  }
}
