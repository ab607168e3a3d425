package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileText;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Computes salted SHA-256 digests of referenced files, such as certificates, so that {@link
 * RolloutInspectionCheck} can warn if they differ between directors. The salt is random for each
 * command, which makes the digests useless afterwards. They are never printed or stored.
 */
final class SaltedFileDigests {
  private SaltedFileDigests() {}

  /** Returns the digest of each file, by path. Files that cannot be read are omitted. */
  static Map<String, String> of(
      Function<String, Optional<FileText>> read, List<String> paths, String salt) {
    return of(read, paths, salt, UnaryOperator.identity());
  }

  private static Map<String, String> of(
      Function<String, Optional<FileText>> read,
      List<String> paths,
      String salt,
      UnaryOperator<byte[]> part) {
    Map<String, String> all = new TreeMap<>();
    for (String path : paths) {
      try {
        read.apply(path).ifPresent(file -> all.put(path, digest(salt, part.apply(file.bytes()))));
      } catch (CommandException _) {
        // The agent cannot read the file. The daemon could, and compares the file with its peers
        // itself.
      }
    }
    return all;
  }

  /** Like {@link #of}, but digests only the {@code auth_hmac} key in each file. */
  static Map<String, String> ofVrrpKeys(
      Function<String, Optional<FileText>> read, List<String> paths, String salt) {
    return of(read, paths, salt, HmacAuthentication::keyInFile);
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
