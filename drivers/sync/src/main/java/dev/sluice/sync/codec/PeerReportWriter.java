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
import java.util.Set;
import java.util.stream.Stream;

/**
 * Encodes a {@link PeerReport} (a director's version, problems and configuration digests) as the
 * frames that {@link PeerReportFormat} describes. {@link FrameWriter} calls it as part of a
 * summary, and {@link PeerReportReader} decodes the frames.
 */
final class PeerReportWriter {
  private PeerReportWriter() {}

  /**
   * Writes the report. A part that exceeds the protocol's limits is omitted, and the peer then
   * treats that part as unknown.
   */
  static void write(PeerReport report, FrameWriter out) throws IOException {
    byte[] version = encodeToken(report.version());
    out.beginFrame(PeerReportFormat.REPORT, Integer.BYTES + version.length)
        .putInt(report.troubleCount())
        .put(version);
    for (String warning : report.trouble().stream().limit(PeerReport.MAX_WARNINGS).toList()) {
      writeFrame(
          PeerReportFormat.TROUBLE, encodeTruncated(warning, FrameFormat.MAX_REASON_CHARS), out);
    }
    for (var problem : report.problems().stream().limit(PeerReport.MAX_WARNINGS).toList()) {
      ProblemFrame.write(problem, out);
    }
    for (var file : report.files().entrySet().stream().limit(PeerReport.MAX_FILES).toList()) {
      out.beginFrame(PeerReportFormat.FILE, 2 * Long.BYTES)
          .putLong(file.getKey())
          .putLong(file.getValue());
    }
    ServiceDigests digests = report.services();
    if (digests != null
        && allWithinLimit(
            digests.services().keySet(), digests.drains(), digests.response().settings())) {
      writeDigests(digests, out);
    }
    PeerReport.Quorums quorums = report.quorums();
    if (quorums != null
        && allWithinLimit(quorums.servicesWithoutQuorum(), quorums.ineligibleAddresses())) {
      out.beginFrame(PeerReportFormat.QUORUMS, 1).put((byte) (quorums.tracksQuorum() ? 1 : 0));
      for (String service : quorums.servicesWithoutQuorum()) {
        writeFrame(PeerReportFormat.QUORUM_MISSING, encodeToken(service), out);
      }
      for (InetAddress address : quorums.ineligibleAddresses()) {
        writeFrame(PeerReportFormat.INELIGIBLE_ADDRESS, address.getAddress(), out);
      }
    }
    for (InetAddress address : report.serverAddresses()) {
      writeFrame(PeerReportFormat.SERVER_ADDRESS, address.getAddress(), out);
    }
    Set<InetAddress> floating = report.floatingAddresses();
    if (floating != null && floating.size() <= PeerReportFormat.MAX_FLOATING_ADDRESSES) {
      List<byte[]> addresses = floating.stream().map(InetAddress::getAddress).toList();
      ByteBuffer frame =
          out.beginFrame(
              PeerReportFormat.FLOATING_ADDRESSES,
              addresses.stream().mapToInt(address -> 1 + address.length).sum());
      addresses.forEach(address -> frame.put((byte) address.length).put(address));
    }
    PeerReport.FileRevision revision = report.revision();
    if (revision != null) {
      byte[] director = encodeToken(revision.director());
      byte[] line = encodeTruncated(revision.line(), PeerReportFormat.MAX_REVISION_CHARS);
      out.beginFrame(PeerReportFormat.REVISION, 1 + director.length + line.length)
          .put((byte) director.length)
          .put(director)
          .put(line);
    }
    PeerReport.Kubernetes cluster = report.kubernetes();
    if (cluster != null) {
      byte[] instanceAddress =
          cluster.instanceAddress() == null ? new byte[0] : cluster.instanceAddress().getAddress();
      out.beginFrame(
              PeerReportFormat.KUBERNETES,
              PeerReportFormat.KUBERNETES_BYTES + instanceAddress.length)
          .put((byte) (cluster.connected() ? 1 : 0))
          .putLong(cluster.tieBreaker())
          .putInt(cluster.addressCount())
          .putLong(cluster.digest())
          .put(instanceAddress);
    }
  }

  private static boolean allWithinLimit(Collection<?>... lists) {
    return Stream.of(lists).allMatch(list -> list.size() <= PeerReport.MAX_ENTRIES);
  }

  private static void writeDigests(ServiceDigests digests, FrameWriter out) throws IOException {
    ByteBuffer frame =
        out.beginFrame(PeerReportFormat.DIGESTS, PeerReportFormat.DIGESTS_BYTES)
            .put((byte) ServiceDigests.FORMAT)
            .putLong(digests.listedBuckets())
            .putLong(digests.requestId())
            .putLong(digests.response().buckets());
    digests.buckets().forEach(frame::putLong);
    for (Map.Entry<String, Long> service : digests.services().entrySet()) {
      byte[] name = encodeToken(service.getKey());
      out.beginFrame(PeerReportFormat.SERVICE_DIGEST, Long.BYTES + name.length)
          .putLong(service.getValue())
          .put(name);
    }
    for (long requestId : digests.response().requestIds()) {
      out.beginFrame(PeerReportFormat.ANSWERED_REQUEST, Long.BYTES).putLong(requestId);
    }
    writeSettings(PeerReportFormat.SETTING, digests.response().settings(), out);
    writeSettings(PeerReportFormat.DRAIN, digests.drains(), out);
  }

  private static void writeSettings(int type, List<ServiceDigests.Setting> all, FrameWriter out)
      throws IOException {
    for (ServiceDigests.Setting setting : all) {
      byte[] service = encodeToken(setting.service());
      byte[] real = encodeToken(setting.real());
      byte[] name = encodeToken(setting.name());
      byte[] value = encodeToken(setting.value());
      out.beginFrame(type, 3 + service.length + real.length + name.length + value.length)
          .put((byte) service.length)
          .put(service)
          .put((byte) real.length)
          .put(real)
          .put((byte) name.length)
          .put(name)
          .put(value);
    }
  }

  private static void writeFrame(int type, byte[] body, FrameWriter out) throws IOException {
    out.beginFrame(type, body.length).put(body);
  }

  private static byte[] encodeToken(String text) {
    return encodeTruncated(text, PeerReportFormat.MAX_TOKEN_CHARS);
  }

  private static byte[] encodeTruncated(String text, int maxChars) {
    return text.substring(0, Math.min(text.length(), maxChars)).getBytes(StandardCharsets.UTF_8);
  }
}
