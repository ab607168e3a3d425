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
 * A file that a configuration names and that {@code apply --all} does not copy.
 *
 * @param name as it is written
 */
record ReferredFile(Kind kind, String name) {
  private static final byte[] ELF = {0x7f, 'E', 'L', 'F'};
  private static final long MOST_COMPARED_BYTES = 16_000_000;

  /** What a file is for. */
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

    final String words;

    /** Whether it is a credential, of which each director may well have its own. */
    final boolean individual;

    Kind(String words, boolean individual) {
      this.words = words;
      this.individual = individual;
    }
  }

  /** Its name for messages: in the place of a token's path may stand the token. */
  String shown() {
    return kind == Kind.TOKEN ? Secrecy.NOT_A_PATH.mask(name) : name;
  }

  /** Where it is on this machine; empty: there is no such file, or we may not read it. */
  Optional<Path> locate() {
    try {
      if (kind == Kind.SCRIPT && !name.contains("/")) {
        return ConfigEnvironment.ofThisMachine().searchPath().stream()
            .map(folder -> folder.resolve(name))
            .filter(Files::isRegularFile)
            .findFirst();
      }
      // A script may run as another user.
      return Optional.of(Path.of(name).toAbsolutePath())
          .filter(
              path -> Files.isRegularFile(path) && (kind == Kind.SCRIPT || Files.isReadable(path)));
    } catch (InvalidPathException _) {
      return Optional.empty();
    }
  }

  /** Compiled programs are not compared: they differ with each update of a machine. */
  static boolean isComparable(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return Files.size(file) <= MOST_COMPARED_BYTES
          && !Arrays.equals(in.readNBytes(ELF.length), ELF);
    } catch (IOException _) {
      return false;
    }
  }
}
