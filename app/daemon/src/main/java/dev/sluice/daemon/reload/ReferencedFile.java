package dev.sluice.daemon.reload;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.model.script.Secrecy;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * A script, certificate, key, token or server list that a configuration refers to. A rollout copies
 * only some of these files, so sluice checks that they exist on each director, and compares their
 * contents between directors.
 *
 * @param name the path or command name as it is written in the configuration
 */
record ReferencedFile(Kind kind, String name) {
  private static final byte[] ELF_MAGIC = {0x7f, 'E', 'L', 'F'};
  private static final long MAX_COMPARED_BYTES = 16_000_000;

  /** The purpose of a referenced file. */
  enum Kind {
    SCRIPT("script", false),
    SERVER_LIST("list of servers", false),
    AUTHORITY("CA certificate", false),
    VRRP_KEY("auth_hmac key", false),
    CERTIFICATE("certificate", true),
    KEY("key", true),
    TOKEN("token_file", true),
    PROXY_LOGIN("proxy_login_file", true),
    KUBECONFIG("kubeconfig", true);

    final String description;

    /** Whether the file is a credential, which may legitimately differ between directors. */
    final boolean perDirector;

    Kind(String description, boolean perDirector) {
      this.description = description;
      this.perDirector = perDirector;
    }
  }

  /** Returns whether a rollout copies such a file unasked to a director that lacks it. */
  boolean isCopiedAutomatically() {
    return kind == Kind.SCRIPT || kind == Kind.AUTHORITY || kind == Kind.CERTIFICATE;
  }

  /**
   * Returns the name for messages. The name of a token file is masked unless it is recognizable as
   * a path, because an operator may have written the token itself there.
   */
  String displayName() {
    return kind == Kind.TOKEN ? Secrecy.NOT_A_PATH.mask(name) : name;
  }

  /**
   * Returns the file's path on this host, or empty if the file does not exist or the daemon cannot
   * read it. A script name without a slash is resolved through the search path.
   */
  Optional<Path> locate() {
    try {
      if (kind == Kind.SCRIPT && !name.contains("/")) {
        return ConfigEnvironment.ofThisHost().searchPath().stream()
            .map(folder -> folder.resolve(name))
            .filter(Files::isRegularFile)
            .findFirst();
      }
      // The daemon need not be able to read a script, which may run as another user.
      return Optional.of(Path.of(name).toAbsolutePath())
          .filter(
              path -> Files.isRegularFile(path) && (kind == Kind.SCRIPT || Files.isReadable(path)));
    } catch (InvalidPathException _) {
      return Optional.empty();
    }
  }

  /**
   * Returns whether a file's contents should be compared between directors. Very large files are
   * excluded. So are ELF executables, which differ with each software update of a host.
   */
  static boolean isComparable(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return Files.size(file) <= MAX_COMPARED_BYTES
          && !Arrays.equals(in.readNBytes(ELF_MAGIC.length), ELF_MAGIC);
    } catch (IOException _) {
      return false;
    }
  }
}
