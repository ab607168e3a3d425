package dev.sluice.api.token;

import dev.sluice.api.Api;
import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.LostState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tokens of a daemon: a file each in its state directory, so that a new or withdrawn one counts
 * at once, and two commands do not disturb each other. What a client shows is {@code NAME.SECRET}.
 */
public final class Tokens {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,31}");
  private static final int SECRET_BYTES = 32;
  private static final int LONGEST = 200;

  private final Path folder;

  /** Those of the daemon of these directories. */
  public Tokens(RuntimeDir runtime) {
    this.folder = runtime.state().resolve("tokens");
  }

  /** Whether a token may have this name: letters, digits, {@code -} and {@code _}, at most 32. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /**
   * Makes a token.
   *
   * @return what a client shows; nobody can find it out later
   * @throws FileAlreadyExistsException there is one of this name
   */
  public String make(String name, Token.Role role, Instant now) throws IOException {
    Path file = file(name);
    byte[] random = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(random);
    String secret = Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    var token = new Token(name, role, digest(secret), now.truncatedTo(ChronoUnit.SECONDS) + "");
    AtomicFile.createFolderOf(folder);
    if (!Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)) {
      Files.createDirectory(folder, mode("rwx------"));
      AtomicFile.syncFolderOf(folder);
    }
    AtomicFile.createSynced(file, bytes(Checksum.JSON.add(Api.toJson(token) + "\n")), "rw-------");
    return name + "." + secret;
  }

  private static java.nio.file.attribute.FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  /** All tokens, by name; without files that cannot be understood. */
  public List<Token> list() throws IOException {
    var tokens = new ArrayList<Token>();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        String name = String.valueOf(file.getFileName());
        Token token = isName(name) ? read(name) : null;
        if (token != null) {
          tokens.add(token);
        }
      }
    } catch (NoSuchFileException e) {
      return List.of();
    }
    tokens.sort(Comparator.comparing(Token::name));
    return tokens;
  }

  /** Reports the tokens whose files are cut off or damaged to {@link LostState}. */
  public void verify() {
    if (!Files.isDirectory(folder)) {
      return; // The usual case, every two seconds: an exception would cost more than all the rest.
    }
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = String.valueOf(file.getFileName());
        if (isName(name) && read(name) == null && Files.exists(file)) {
          LostState.report(
              file,
              new Diagnosis(
                  "the token " + name + " is lost: " + file + " is damaged",
                  "'sluice token revoke " + name + "', then create a new one"));
        } else {
          LostState.withdraw(file);
        }
      }
    } catch (IOException _) {
      // There are none, or the next request with a token says why they cannot be read.
    }
  }

  /**
   * Withdraws a token.
   *
   * @return whether there was one of this name
   */
  public boolean withdraw(String name) throws IOException {
    return AtomicFile.deleteSynced(file(name));
  }

  /**
   * The token that a client shows.
   *
   * @return null: there is none of this name, or its secret is another one
   * @throws IOException the state directory cannot be read
   */
  public @Nullable Token find(String shown) throws IOException {
    int dot = shown.indexOf('.');
    if (dot < 0 || shown.length() > LONGEST || !isName(shown.substring(0, dot))) {
      return null;
    }
    Token token = read(shown.substring(0, dot));
    // Compared in constant time.
    return token != null
            && MessageDigest.isEqual(bytes(token.digest()), bytes(digest(shown.substring(dot + 1))))
        ? token
        : null;
  }

  /**
   * A token that was found before, as it is now.
   *
   * @return null: it was withdrawn
   * @throws IOException the state directory cannot be read
   */
  public @Nullable Token again(Token known) throws IOException {
    Token token = read(known.name());
    return token != null && token.digest().equals(known.digest()) ? token : null;
  }

  private @Nullable Token read(String name) throws IOException {
    String json;
    try {
      json = new String(Files.readAllBytes(file(name)), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      return null;
    }
    try {
      Token token = Api.from(Token.class, Checksum.JSON.verify(json));
      return name.equals(token.name()) && token.digest() != null && token.role() != null
          ? token
          : null;
    } catch (RuntimeException e) {
      return null; // Whatever it is, it opens nothing.
    }
  }

  private Path file(String name) {
    if (!isName(name)) {
      throw new IllegalArgumentException("'" + name + "' is not a valid token name");
    }
    return folder.resolve(name);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String digest(String secret) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes(secret)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
