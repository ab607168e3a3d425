package dev.sluice.bfd.codec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;

/** Reads the recorded frames; {@code testdata/recordings/README.md} describes the format. */
public final class GoldenFrames {
  private GoldenFrames() {}

  /** A frame: its file, its number in it, the recorder's own decoding, the bytes. */
  public record Frame(String file, int number, String comment, String hex) {
    byte[] bytes() {
      return HexFormat.of().parseHex(hex);
    }

    /** Since the first frame. */
    public long micros() {
      return Math.round(Double.parseDouble(comment.substring(0, comment.indexOf(' '))) * 1e6);
    }

    /** The payload of the UDP datagram. */
    public byte[] payload() {
      byte[] frame = bytes();
      int udp = 14 + (frame[12] == 8 ? 20 : 40);
      int length = (frame[udp + 4] & 0xff) << 8 | (frame[udp + 5] & 0xff);
      return Arrays.copyOfRange(frame, udp + 8, udp + length);
    }

    @Override
    public String toString() {
      return file + " #" + number + " " + comment;
    }
  }

  /** Those of the files whose names begin so, each file's in their order. */
  public static Map<String, List<Frame>> byFile(String prefix) {
    // Another folder than the repository's need not have them.
    String other = System.getProperty("sluice.recordings");
    Path folder = Path.of(other == null ? "../../testdata/recordings" : other, "vrrp");
    Assumptions.assumeTrue(other == null || Files.exists(folder), () -> "there is no " + folder);
    try (var files = Files.list(folder)) {
      Map<String, List<Frame>> frames = new TreeMap<>();
      for (Path file : files.filter(f -> f.getFileName().toString().startsWith(prefix)).toList()) {
        frames.put(file.getFileName().toString(), read(file));
      }
      return frames;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Frame> read(Path file) throws IOException {
    String name = file.getFileName().toString();
    List<Frame> into = new ArrayList<>();
    int number = 0;
    for (String block : Pattern.compile("\n\n").split(Files.readString(file), -1)) {
      String comment = "";
      StringBuilder hex = new StringBuilder();
      int length = -1;
      for (String line : block.lines().toList()) {
        if (line.startsWith("#")) {
          comment = line.substring(1).strip();
        } else if (line.startsWith("@")) {
          length = Integer.parseInt(line.substring(line.indexOf(' ') + 1).strip());
        } else {
          hex.append(line.replace(" ", ""));
        }
      }
      if (length < 0) {
        continue;
      }
      if (hex.length() != 2 * length) {
        throw new IllegalStateException(file + ": " + length + " bytes announced: " + comment);
      }
      into.add(new Frame(name, ++number, comment, hex.toString()));
    }
    return into;
  }
}
