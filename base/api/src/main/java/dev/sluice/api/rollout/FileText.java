package dev.sluice.api.rollout;

import dev.sluice.linux.state.StateFileChecksum;
import io.avaje.jsonb.Json;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The contents and read permissions of one file, in the form in which {@code apply --all} transfers
 * it between hosts.
 *
 * @param name {@link #MAIN}, an absolute path, or a path relative to the main file's directory
 * @param base64 the contents in Base64, split into lines because the JSON reader limits the length
 *     of a string
 * @param secret whether the file is not world-readable
 * @param group the group that may read a secret file; null if only the owner may
 */
@Json
public record FileText(String name, List<String> base64, boolean secret, @Nullable String group) {
  /**
   * The name that stands for the daemon's main configuration file, whatever its path on each host.
   */
  public static final String MAIN = "";

  /** Files are compared by their lines, also with those that earlier releases have stored. */
  private static final int BYTES_PER_LINE = 3072;

  /** Returns a file with these contents, which only its owner may read if it is secret. */
  public static FileText of(String name, byte[] bytes, boolean secret) {
    return of(name, bytes, secret ? Readers.OWNER : Readers.EVERYBODY);
  }

  /** Returns a file with these contents and read permissions. */
  public static FileText of(String name, byte[] bytes, Readers readers) {
    List<String> lines =
        IntStream.iterate(0, at -> at < bytes.length, at -> at + BYTES_PER_LINE)
            .mapToObj(
                at -> Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + BYTES_PER_LINE)))
            .map(Base64.getEncoder()::encodeToString)
            .toList();
    return new FileText(name, lines, !readers.everybody(), readers.group());
  }

  /** Returns who may read the original file. */
  public Readers readers() {
    return new Readers(!secret, group);
  }

  /**
   * Returns the canonical name of an included file: its path relative to the main file's directory
   * if it is below that directory, and otherwise its absolute path.
   */
  public static String nameOf(Path included, Path main) {
    Path folder = main.toAbsolutePath().resolveSibling("").normalize();
    Path file = folder.resolve(included).normalize();
    return (file.startsWith(folder) ? folder.relativize(file) : file).toString();
  }

  /** Returns the decoded contents. */
  public byte[] bytes() {
    // Line by line, which spares a large file several copies that only a full collection frees.
    int length = base64.stream().mapToInt(String::length).sum() / 4 * 3;
    var bytes = new ByteArrayOutputStream(length);
    decoded().forEach(bytes::writeBytes);
    return bytes.toByteArray();
  }

  /**
   * Returns the checksum of the contents, comparable with those of {@link RunningFiles#checksums}.
   */
  public String checksum() {
    return StateFileChecksum.of(decoded());
  }

  private Stream<byte[]> decoded() {
    return base64.stream().map(Base64.getDecoder()::decode);
  }
}
