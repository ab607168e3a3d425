package dev.sluice.sync.key;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes keys by the JDK's {@code keytool}, which every Java runtime has: a certificate comes with
 * it, and Java has no other public way to make one.
 */
final class NewKey {
  /** Nobody looks at the dates, but keytool requires some. */
  private static final String DAYS = "36500";

  private NewKey() {}

  /**
   * Makes a key.
   *
   * @param parent where a folder that only this user can enter exists for a moment
   */
  static ClusterKey make(Path parent, int number) throws KeyFileException {
    Path folder = null;
    Path store = null;
    try {
      folder =
          Files.createTempDirectory(
              parent,
              ".sluice-key",
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      store = folder.resolve("key");
      keytool(store);
      ClusterKey made = KeyFile.keys(Files.readAllBytes(store)).getFirst();
      return ClusterKey.of(number, made.secret(), made.certificate());
    } catch (IOException | GeneralSecurityException e) {
      throw new KeyFileException("cannot make a key in " + parent + ": " + KeyFile.why(e));
    } finally {
      remove(store);
      remove(folder);
    }
  }

  private static void keytool(Path store) throws IOException {
    Path program = Path.of(System.getProperty("java.home"), "bin", "keytool");
    List<String> command =
        List.of(
            program.toString(),
            "-J-Duser.language=en",
            // It ends before the optimising compiler or the default collector has paid off.
            "-J-XX:TieredStopAtLevel=1",
            "-J-XX:+UseSerialGC",
            "-genkeypair",
            "-alias",
            "1",
            "-keyalg",
            "EC",
            "-groupname",
            "secp256r1",
            "-dname",
            "CN=sluice",
            "-validity",
            DAYS,
            "-storetype",
            "PKCS12",
            "-storepass",
            KeyFile.PASSWORD,
            "-keystore",
            store.toString());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new IOException(
            program + " failed: " + output.strip().replaceAll("\\s*\n\\s*", "; "));
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private static void remove(@Nullable Path path) {
    try {
      if (path != null) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      // Only its owner can read what is left over.
    }
  }
}
