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
 * The file that holds a cluster's keys: PKCS #12, their numbers as aliases. Its mode protects it;
 * the password is there because the format wants one.
 */
final class KeyFile {
  static final String PASSWORD = "sluice";

  /** Limit of keys in a file: two, while an operator changes the key. */
  static final int MOST_KEYS = 2;

  private static final int MOST_BYTES = 1 << 16;
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private KeyFile() {}

  /** Reads the keys of a file, the newest last; at least one. */
  static List<ClusterKey> read(Path file) throws KeyFileException {
    byte[] bytes = bytes(file);
    List<ClusterKey> keys;
    try {
      keys = keys(bytes);
    } catch (IOException | GeneralSecurityException e) {
      throw foreign(file);
    }
    if (keys.isEmpty() || keys.size() > MOST_KEYS) {
      throw foreign(file);
    }
    return keys;
  }

  /** The private keys of a store, each with its certificate. */
  static List<ClusterKey> keys(byte[] bytes) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(new ByteArrayInputStream(bytes), PASSWORD.toCharArray());
    List<ClusterKey> keys = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      Key key = store.getKey(alias, PASSWORD.toCharArray());
      Certificate certificate = store.getCertificate(alias);
      if (key instanceof PrivateKey secret && certificate instanceof X509Certificate x509) {
        keys.add(ClusterKey.of(number(alias), secret, x509));
      }
    }
    keys.sort(Comparator.comparingInt(ClusterKey::number).thenComparing(ClusterKey::id));
    return keys;
  }

  private static int number(String alias) {
    try {
      return Integer.parseInt(alias);
    } catch (NumberFormatException e) {
      return 0; // made by another program, and older than what we add
    }
  }

  private static byte[] bytes(Path file) throws KeyFileException {
    String remedy;
    try {
      if (!Files.isDirectory(file)) {
        try (var in = Files.newInputStream(file)) {
          return in.readNBytes(MOST_BYTES);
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

  private static KeyFileException foreign(Path file) {
    return new KeyFileException(
        file
            + " is damaged, or not a key file: copy it from another director, or remove it"
            + " and create a new one for all with 'sluice sync-key "
            + file
            + "'");
  }

  /**
   * Puts a file there in one step; nobody else can read it, not even for a moment.
   *
   * @param before attributes of the file that it replaces, whose owner, group and their permissions
   *     stay; null: there is none
   */
  static void write(Path file, List<ClusterKey> keys, @Nullable PosixFileAttributes before)
      throws KeyFileException {
    try {
      AtomicFile.writeSynced(
          file,
          store(keys),
          PosixFilePermissions.toString(OWNER_ONLY),
          draft -> {
            if (before != null) {
              likeBefore(draft, before);
            }
          });
    } catch (IOException | GeneralSecurityException e) {
      throw new KeyFileException(
          "cannot write " + file + ": " + why(e) + "; the existing file is unchanged");
    }
  }

  private static byte[] store(List<ClusterKey> keys) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (ClusterKey key : keys) {
      store.setKeyEntry(
          Integer.toString(key.number()),
          key.secret(),
          PASSWORD.toCharArray(),
          new Certificate[] {key.certificate()});
    }
    var bytes = new ByteArrayOutputStream();
    store.store(bytes, PASSWORD.toCharArray());
    return bytes.toByteArray();
  }

  private static void likeBefore(Path draft, PosixFileAttributes before) throws IOException {
    var view = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
    PosixFileAttributes own = view.readAttributes();
    if (!own.owner().equals(before.owner())) {
      view.setOwner(before.owner());
    }
    if (!own.group().equals(before.group())) {
      view.setGroup(before.group());
    }
    Set<PosixFilePermission> permissions = EnumSet.copyOf(OWNER_ONLY);
    permissions.addAll(before.permissions());
    permissions.removeAll(PosixFilePermissions.fromString("------rwx"));
    view.setPermissions(permissions);
  }

  /** The folder that a file is in. */
  static Path folder(Path file) {
    Path parent = file.toAbsolutePath().getParent();
    return parent == null ? file.toAbsolutePath() : parent;
  }

  /** Says in words why a file operation failed: the exception's own message is only the path. */
  static String why(Exception e) {
    return switch (e) {
      case AccessDeniedException _ -> "permission denied; run as root";
      case NoSuchFileException _ -> "the directory does not exist";
      default -> String.valueOf(e.getMessage());
    };
  }
}
