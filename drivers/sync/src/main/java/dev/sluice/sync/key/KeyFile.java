package dev.sluice.sync.key;

import dev.sluice.linux.state.AtomicFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the file that holds a cluster's keys, for {@link ClusterKeys} and {@link
 * KeyRotation}.
 *
 * <p>The file is a PKCS #12 key store whose aliases are the keys' sequence numbers. Only its
 * permissions protect it; the fixed password exists because the format requires one.
 */
final class KeyFile {
  static final String PASSWORD = "sluice";

  /** The maximum number of keys in a file: the old and the new key during a rotation. */
  static final int MAX_KEYS = 2;

  private static final int MAX_FILE_BYTES = 1 << 16;
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private KeyFile() {}

  /** Reads the keys of a file, the newest last. The result has at least one key. */
  static List<ClusterKey> read(Path file) throws KeyFileException {
    byte[] bytes = readBytes(file);
    List<ClusterKey> keys;
    try {
      keys = parseKeys(bytes);
    } catch (IOException | GeneralSecurityException e) {
      throw invalidKeyFile(file);
    }
    if (keys.isEmpty() || keys.size() > MAX_KEYS) {
      throw invalidKeyFile(file);
    }
    return keys;
  }

  /** Parses a PKCS #12 key store into its private keys and their certificates, the newest last. */
  static List<ClusterKey> parseKeys(byte[] bytes) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(new ByteArrayInputStream(bytes), PASSWORD.toCharArray());
    List<ClusterKey> keys = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      Key key = store.getKey(alias, PASSWORD.toCharArray());
      Certificate certificate = store.getCertificate(alias);
      if (key instanceof PrivateKey secret && certificate instanceof X509Certificate x509) {
        keys.add(ClusterKey.of(parseNumber(alias), secret, x509));
      }
    }
    keys.sort(Comparator.comparingInt(ClusterKey::number).thenComparing(ClusterKey::id));
    return keys;
  }

  private static int parseNumber(String alias) {
    try {
      return Integer.parseInt(alias);
    } catch (NumberFormatException e) {
      return 0; // Another program created this key; it sorts before the keys that sluice adds.
    }
  }

  private static byte[] readBytes(Path file) throws KeyFileException {
    String remedy;
    try {
      if (!Files.isDirectory(file)) {
        try (var in = Files.newInputStream(file)) {
          return in.readNBytes(MAX_FILE_BYTES);
        }
      }
      remedy = "it is a directory; give a file in it";
    } catch (NoSuchFileException e) {
      remedy =
          "there is no such file: copy it from another director, or, if none has one"
              + " yet, create it with 'sluice sync-key "
              + file
              + "'";
    } catch (AccessDeniedException e) {
      remedy = "permission denied; run as its owner or as root";
    } catch (IOException e) {
      remedy = String.valueOf(e.getMessage());
    }
    throw new KeyFileException("cannot read the key file " + file + ": " + remedy);
  }

  private static KeyFileException invalidKeyFile(Path file) {
    return new KeyFileException(
        file
            + " is damaged, or not a key file: copy it from another director, or remove it"
            + " and create a new one for all with 'sluice sync-key "
            + file
            + "'");
  }

  /**
   * Writes a key file atomically. Other users cannot read the file at any time, not even while it
   * is being written.
   *
   * @param previous the attributes of the file that is replaced, whose owner, group, and
   *     permissions for these two are preserved; null for a new file
   */
  static void write(Path file, List<ClusterKey> keys, @Nullable PosixFileAttributes previous)
      throws KeyFileException {
    try {
      AtomicFile.writeSynced(
          file,
          serialize(keys),
          PosixFilePermissions.toString(OWNER_ONLY),
          tempFile -> {
            if (previous != null) {
              copyAttributes(tempFile, previous);
            }
          });
    } catch (IOException | GeneralSecurityException e) {
      throw new KeyFileException(
          "cannot write " + file + ": " + describeFailure(e) + "; the existing file is unchanged");
    }
  }

  private static byte[] serialize(List<ClusterKey> keys)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (ClusterKey key : keys) {
      store.setKeyEntry(
          Integer.toString(key.number()),
          key.privateKey(),
          PASSWORD.toCharArray(),
          new Certificate[] {key.certificate()});
    }
    var bytes = new ByteArrayOutputStream();
    store.store(bytes, PASSWORD.toCharArray());
    return bytes.toByteArray();
  }

  private static void copyAttributes(Path tempFile, PosixFileAttributes previous)
      throws IOException {
    var view = Files.getFileAttributeView(tempFile, PosixFileAttributeView.class);
    PosixFileAttributes current = view.readAttributes();
    if (!current.owner().equals(previous.owner())) {
      view.setOwner(previous.owner());
    }
    if (!current.group().equals(previous.group())) {
      view.setGroup(previous.group());
    }
    Set<PosixFilePermission> permissions = EnumSet.copyOf(OWNER_ONLY);
    permissions.addAll(previous.permissions());
    permissions.removeAll(PosixFilePermissions.fromString("------rwx"));
    view.setPermissions(permissions);
  }

  /** Returns the directory that contains a file. */
  static Path parentDirectory(Path file) {
    Path parent = file.toAbsolutePath().getParent();
    return parent == null ? file.toAbsolutePath() : parent;
  }

  /**
   * Describes why a file operation has failed. The exception's own message is often only the path.
   */
  static String describeFailure(Exception e) {
    return switch (e) {
      case AccessDeniedException _ -> "permission denied; run as root";
      case NoSuchFileException _ -> "the directory does not exist";
      default -> String.valueOf(e.getMessage());
    };
  }
}
