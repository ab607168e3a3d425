package dev.sluice.api.rollout;

import dev.sluice.linux.state.Checksum;
import io.avaje.jsonb.Json;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;

/**
 * A file on its way between machines.
 *
 * @param name {@link #MAIN}, an absolute path, or one that is relative to the main file's folder
 * @param base64 in lines, as the JSON reader limits the length of a string
 * @param secret whether not every user may read it
 */
@Json
public record FileText(String name, List<String> base64, boolean secret) {
  /** The name of the daemon's own file, wherever that is. */
  public static final String MAIN = "";

  /** A file with these contents. */
  public static FileText of(String name, byte[] bytes, boolean secret) {
    String text = Base64.getMimeEncoder(4096, new byte[] {'\n'}).encodeToString(bytes);
    return new FileText(name, text.lines().toList(), secret);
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
