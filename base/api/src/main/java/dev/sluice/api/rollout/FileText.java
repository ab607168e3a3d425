package dev.sluice.api.rollout;

import dev.sluice.linux.state.Checksum;
import io.avaje.jsonb.Json;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A file on its way between machines.
 *
 * @param name {@link #MAIN}, an absolute path, or one that is relative to the main file's folder
 * @param base64 in lines, as the JSON reader limits the length of a string
 * @param secret whether not every user may read it
 * @param group the one that may read a secret file; null: none
 */
@Json
public record FileText(String name, List<String> base64, boolean secret, @Nullable String group) {
  /** The name of the daemon's own file, wherever that is. */
  public static final String MAIN = "";

  /** A file with these contents. */
  public static FileText of(String name, byte[] bytes, boolean secret) {
    return of(name, bytes, secret ? Readers.OWNER : Readers.EVERYBODY);
  }

  /** The same for these readers. */
  public static FileText of(String name, byte[] bytes, Readers readers) {
    String text = Base64.getMimeEncoder(4096, new byte[] {'\n'}).encodeToString(bytes);
    return new FileText(name, text.lines().toList(), !readers.everybody(), readers.group());
  }

  /** Who may read its source. */
  public Readers readers() {
    return new Readers(!secret, group);
  }

  /** The one name of an included file, for a daemon with this main file. */
  public static String nameOf(Path included, Path main) {
    Path folder = main.toAbsolutePath().resolveSibling("").normalize();
    Path file = folder.resolve(included).normalize();
    return (file.startsWith(folder) ? folder.relativize(file) : file).toString();
  }

  /** The contents. */
  public byte[] bytes() {
    return Base64.getDecoder().decode(String.join("", base64));
  }

  /** As in {@link RunningFiles#checksums}. */
  public String checksum() {
    return Checksum.of(bytes());
  }
}
