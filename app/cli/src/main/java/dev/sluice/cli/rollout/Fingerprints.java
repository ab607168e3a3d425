package dev.sluice.cli.rollout;

import dev.sluice.cli.command.CommandException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Digests by which one command compares files between directors. Its random salt makes them useless
 * afterwards, and they are never printed or stored.
 */
final class Fingerprints {
  private Fingerprints() {}

  /** By path, without the files that cannot be read. */
  static Map<String, String> of(Machine machine, List<String> paths, String salt) {
    Map<String, String> all = new TreeMap<>();
    for (String path : paths) {
      try {
        machine.read(path).ifPresent(file -> all.put(path, digest(salt, file.bytes())));
      } catch (CommandException _) {
        // The daemon could read it, and compares it with its peers itself.
      }
    }
    return all;
  }

  private static String digest(String salt, byte[] contents) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(salt.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(sha.digest(contents), 0, 8);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
