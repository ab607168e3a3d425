package dev.sluice.api.token;

import dev.sluice.api.ApiJson;
import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates, validates and revokes the bearer tokens of the HTTP API. A client presents a token as
 * {@code NAME.SECRET}, and only a digest of the secret is stored. The command {@code sluice token}
 * writes the tokens, and the HTTP server reads them.
 *
 * <p>Each token is a file of its own in the daemon's state directory, which is read for each
 * request. A new or revoked token therefore takes effect at once, and concurrent commands do not
 * disturb each other. While the disk does not answer, the tokens count as they were last read, so
 * that monitoring goes on. Thread-safe.
 */
public final class TokenStore {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,31}");
  private static final int SECRET_BYTES = 32;
  private static final int MAX_TOKEN_LENGTH = 200;

  private static final long DISK_TIMEOUT_MILLIS = 1_000;

  private final Path folder;
  private final Executor disk = StateFile.thread("reading the tokens");
  private final Map<String, Token> lastRead = new ConcurrentHashMap<>();

  /** The last read that has timed out. Until it ends, further reads would only queue behind it. */
  private volatile CompletableFuture<?> overdueRead = CompletableFuture.completedFuture(null);

  /** Creates the store for the daemon with these directories. */
  public TokenStore(RuntimeDir runtime) {
    this.folder = runtime.state().resolve("tokens");
  }

  /**
   * Returns whether a token may have this name: up to 32 letters, digits, {@code -} and {@code _},
   * beginning with a letter or a digit.
   */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /**
   * Creates a token.
   *
   * @return the credential that a client presents; it cannot be recovered later
   * @throws FileAlreadyExistsException if a token with this name exists
   */
  public String create(String name, Token.Role role, Instant now) throws IOException {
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
    AtomicFile.createSynced(
        file, bytes(StateFileChecksum.JSON.add(ApiJson.toJson(token) + "\n")), "rw-------");
    return name + "." + secret;
  }

  private static java.nio.file.attribute.FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  /** Returns all tokens, sorted by name. Damaged files are skipped. */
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

  /** Reports the tokens whose files are cut off or damaged to {@link DamagedStateFiles}. */
  public void verify() {
    lastRead.keySet().removeIf(name -> Files.notExists(file(name)));
    if (!Files.isDirectory(folder)) {
      // This is the usual case, so avoid the cost of an exception.
      return;
    }
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = String.valueOf(file.getFileName());
        if (isName(name) && read(name) == null && Files.exists(file)) {
          DamagedStateFiles.report(
              file,
              new Diagnosis(
                  "the token " + name + " is lost: " + file + " is damaged",
                  "'sluice token revoke " + name + "', then create a new one"));
        } else {
          DamagedStateFiles.withdraw(file);
        }
      }
    } catch (IOException _) {
      // Either there are no tokens, or the next request with a token reports why they cannot be
      // read.
    }
  }

  /**
   * Revokes a token.
   *
   * @return whether a token with this name existed
   */
  public boolean revoke(String name) throws IOException {
    return AtomicFile.deleteSynced(file(name));
  }

  /**
   * Validates the credential that a client presents.
   *
   * @return the token, or null if there is none with this name or the secret is wrong
   * @throws IOException if the state directory cannot be read
   */
  public @Nullable Token find(String credential) throws IOException {
    int dot = credential.indexOf('.');
    if (dot < 0
        || credential.length() > MAX_TOKEN_LENGTH
        || !isName(credential.substring(0, dot))) {
      return null;
    }
    Token token = readInTime(credential.substring(0, dot));
    // Compare in constant time, so that the timing reveals nothing about the digest.
    return token != null
            && MessageDigest.isEqual(
                bytes(token.digest()), bytes(digest(credential.substring(dot + 1))))
        ? token
        : null;
  }

  /**
   * Reads a token that was validated earlier again, to check that it is still valid.
   *
   * @return the token, or null if it has been revoked or replaced
   * @throws IOException if the state directory cannot be read
   */
  public @Nullable Token revalidate(Token known) throws IOException {
    Token token = readInTime(known.name());
    return token != null && token.digest().equals(known.digest()) ? token : null;
  }

  private @Nullable Token readInTime(String name) throws IOException {
    if (overdueRead.isDone()) {
      CompletableFuture<@Nullable Token> reading =
          CompletableFuture.supplyAsync(() -> readUnchecked(name), disk);
      try {
        return reading.get(DISK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        overdueRead = reading;
      } catch (ExecutionException e) {
        throw e.getCause() instanceof UncheckedIOException failure
            ? failure.getCause()
            : new IOException(e);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
    Token token = lastRead.get(name);
    if (token == null) {
      throw new IOException("the disk of " + folder + " does not answer");
    }
    return token;
  }

  private @Nullable Token readUnchecked(String name) {
    try {
      return read(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private @Nullable Token read(String name) throws IOException {
    Token token = readFile(name);
    lastRead.compute(name, (_, _) -> token);
    return token;
  }

  private @Nullable Token readFile(String name) throws IOException {
    String json;
    try {
      json = new String(Files.readAllBytes(file(name)), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      return null;
    }
    try {
      Token token = ApiJson.from(Token.class, StateFileChecksum.JSON.verify(json));
      return name.equals(token.name()) && token.digest() != null && token.role() != null
          ? token
          : null;
    } catch (RuntimeException e) {
      return null; // A damaged file grants no access.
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
