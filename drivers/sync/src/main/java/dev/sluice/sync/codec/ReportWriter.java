package dev.sluice.sync.codec;

import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceDigests;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Writes the frames of a {@link PeerReport}. */
final class ReportWriter {
  private ReportWriter() {}

  /** A part that exceeds the protocol's limits is left out: the peer then cannot tell. */
  static void write(PeerReport report, FrameWriter out) throws IOException {
    byte[] version = word(report.version());
    out.begin(ReportFormat.REPORT, Integer.BYTES + version.length)
        .putInt(report.troubleCount())
        .put(version);
    for (String warning : report.trouble().stream().limit(PeerReport.MOST_WARNINGS).toList()) {
      frame(ReportFormat.TROUBLE, bytes(warning, FrameFormat.MAX_REASON), out);
    }
    for (var problem : report.problems().stream().limit(PeerReport.MOST_WARNINGS).toList()) {
      ProblemFrame.write(problem, out);
    }
    for (var file : report.files().entrySet().stream().limit(PeerReport.MOST_FILES).toList()) {
      out.begin(ReportFormat.FILE, 2 * Long.BYTES).putLong(file.getKey()).putLong(file.getValue());
    }
    ServiceDigests digests = report.services();
    if (digests != null
        && fit(digests.services().keySet(), digests.drains(), digests.answer().settings())) {
      digests(digests, out);
    }
    PeerReport.Quorums quorums = report.quorums();
    if (quorums != null && fit(quorums.lacking(), quorums.barred())) {
      out.begin(ReportFormat.QUORUMS, 1).put((byte) (quorums.tracks() ? 1 : 0));
      for (String service : quorums.lacking()) {
        frame(ReportFormat.LACKING, word(service), out);
      }
      for (InetAddress address : quorums.barred()) {
        frame(ReportFormat.BARRED, address.getAddress(), out);
      }
    }
    PeerReport.FileRevision revision = report.revision();
    if (revision != null) {
      byte[] director = word(revision.director());
      byte[] line = bytes(revision.line(), ReportFormat.LONGEST_REVISION);
      out.begin(ReportFormat.REVISION, 1 + director.length + line.length)
          .put((byte) director.length)
          .put(director)
          .put(line);
    }
    PeerReport.Kubernetes cluster = report.kubernetes();
    if (cluster != null) {
      byte[] carrier = cluster.carrier() == null ? new byte[0] : cluster.carrier().getAddress();
      out.begin(ReportFormat.KUBERNETES, ReportFormat.KUBERNETES_BYTES + carrier.length)
          .put((byte) (cluster.connected() ? 1 : 0))
          .putLong(cluster.number())
          .putInt(cluster.addresses())
          .putLong(cluster.digest())
          .put(carrier);
    }
  }

  private static boolean fit(Collection<?>... lists) {
    return Stream.of(lists).allMatch(list -> list.size() <= PeerReport.MOST_ENTRIES);
  }

  private static void digests(ServiceDigests digests, FrameWriter out) throws IOException {
    ByteBuffer frame =
        out.begin(ReportFormat.DIGESTS, ReportFormat.DIGESTS_BYTES)
            .put((byte) ServiceDigests.FORMAT)
            .putLong(digests.listed())
            .putLong(digests.question())
            .putLong(digests.answer().buckets());
    digests.buckets().forEach(frame::putLong);
    for (Map.Entry<String, Long> service : digests.services().entrySet()) {
      byte[] name = word(service.getKey());
      out.begin(ReportFormat.SERVICE_DIGEST, Long.BYTES + name.length)
          .putLong(service.getValue())
          .put(name);
    }
    for (long question : digests.answer().questions()) {
      out.begin(ReportFormat.ANSWERED, Long.BYTES).putLong(question);
    }
    settings(ReportFormat.SETTING, digests.answer().settings(), out);
    settings(ReportFormat.DRAIN, digests.drains(), out);
  }

  private static void settings(int type, List<ServiceDigests.Setting> all, FrameWriter out)
      throws IOException {
    for (ServiceDigests.Setting setting : all) {
      byte[] service = word(setting.service());
      byte[] real = word(setting.real());
      byte[] name = word(setting.name());
      byte[] value = word(setting.value());
      out.begin(type, 3 + service.length + real.length + name.length + value.length)
          .put((byte) service.length)
          .put(service)
          .put((byte) real.length)
          .put(real)
          .put((byte) name.length)
          .put(name)
          .put(value);
    }
  }

  private static void frame(int type, byte[] body, FrameWriter out) throws IOException {
    out.begin(type, body.length).put(body);
  }

  private static byte[] word(String text) {
    return bytes(text, ReportFormat.LONGEST_WORD);
  }

  private static byte[] bytes(String text, int most) {
    return text.substring(0, Math.min(text.length(), most)).getBytes(StandardCharsets.UTF_8);
  }
}
