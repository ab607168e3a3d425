package dev.sluice.plane.xdp;

import dev.sluice.lab.LenientJson;
import dev.sluice.lvs.golden.IpvsVectors;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** {@code forward.jsonl}: what the kernel's IPVS made of single packets. */
final class ForwardVectors {
  /** Settings stand in their own list, and some only in the note. */
  private static final Pattern SETTING = Pattern.compile("\\b([a-z]+(?:_[a-z]+)+)=(\\d+)");

  private ForwardVectors() {}

  /**
   * A recording.
   *
   * @param config lines as {@code ipvsadm} takes them
   * @param settings values of {@code net.ipv4.vs}, by their last word
   * @param continues begins with what the recording before it left
   */
  record Vector(
      String id,
      String note,
      List<String> config,
      Map<String, Integer> settings,
      boolean continues,
      List<Packet> sent,
      List<Packet> emitted) {
    /** Whether the link to the servers was narrow when it was recorded. */
    boolean narrow() {
      return id.startsWith("mtu") || note.contains("MTU 1400");
    }

    @Override
    public String toString() {
      return id;
    }
  }

  /**
   * A packet, from its IP header on.
   *
   * @param server sent by a server, or towards the servers; else the client's
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  record Packet(boolean server, byte[] ip, String decoded) {}

  /** Whether it is in the format of {@link #read}, whatever its name. */
  static boolean isVectors(Path file) {
    return file.toString().endsWith(".jsonl")
        && IpvsVectors.lines(file).stream().anyMatch(l -> l.contains("\"director_emits\""));
  }

  static List<Vector> read(Path file) {
    return IpvsVectors.lines(file).stream()
        .filter(line -> !line.isBlank())
        .map(line -> vector(LenientJson.parse(line)))
        .toList();
  }

  private static Vector vector(LenientJson line) {
    Map<String, Integer> settings = new HashMap<>();
    String note = line.get("note").text();
    settings(note, settings);
    line.get("sysctl").items().forEach(s -> settings(s.text(), settings));
    return new Vector(
        line.get("id").text(),
        note,
        line.get("config").items().stream().map(LenientJson::text).toList(),
        settings,
        Boolean.TRUE.equals(line.get("keeps_previous_state").value()),
        line.get("sent").items().stream().map(p -> packet(p, "by", "ip_hex", 0)).toList(),
        line.get("director_emits").items().stream()
            .map(p -> packet(p, "to", "eth_hex", 14))
            .toList());
  }

  private static void settings(String text, Map<String, Integer> into) {
    var found = SETTING.matcher(text);
    while (found.find()) {
      into.put(found.group(1), Integer.parseInt(found.group(2)));
    }
  }

  private static Packet packet(LenientJson json, String side, String hex, int skip) {
    byte[] bytes = HexFormat.of().parseHex(json.get(hex).text());
    return new Packet(
        json.get(side).text().startsWith("server"),
        java.util.Arrays.copyOfRange(bytes, skip, bytes.length),
        json.get("decoded").text());
  }
}
