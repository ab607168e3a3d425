package dev.sluice.sync.codec;

import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceDigests;
import dev.sluice.sync.ServiceDigests.Setting;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Assembles a {@link PeerReport} from its frames. Digests of another format are skipped. */
final class ReportReader {
  private boolean begun;
  private int troubleCount;
  private String version = "";
  private final List<String> trouble = new ArrayList<>();

  private final List<PeerReport.ProblemLine> problems = new ArrayList<>();
  private final Map<Long, Long> files = new HashMap<>();
  private final List<Long> buckets = new ArrayList<>();
  private long listed;
  private long question;
  private long answered;
  private final Map<String, Long> services = new HashMap<>();
  private final Set<Long> questions = new HashSet<>();
  private final List<Setting> settings = new ArrayList<>();
  private final List<Setting> drains = new ArrayList<>();

  private @Nullable Boolean tracks;
  private final Set<String> lacking = new HashSet<>();
  private final Set<InetAddress> barred = new HashSet<>();
  private PeerReport.@Nullable Kubernetes kubernetes;
  private PeerReport.@Nullable FileRevision revision;

  /** Most words of a long answer repeat; each is cleaned and kept once. */
  private final Map<String, String> words = new HashMap<>();

  private final int[] counts = new int[ReportFormat.FILE - ReportFormat.REPORT + 1];

  void read(int type, ByteBuffer body) throws ProtocolException {
    if (begun == (type == ReportFormat.REPORT)) {
      throw new ProtocolException("it sent its report out of sequence");
    }
    if (++counts[type - ReportFormat.REPORT] > most(type)) {
      throw new ProtocolException("it sent more than " + most(type) + " frames of type " + type);
    }
    switch (type) {
      case ReportFormat.REPORT -> {
        begun = true;
        troubleCount = Math.max(-1, FrameReader.need(type, body, Integer.BYTES).getInt());
        version = word(body);
      }
      case ReportFormat.TROUBLE -> trouble.add(FrameReader.oneLine(body, FrameFormat.MAX_REASON));
      case ReportFormat.PROBLEM -> problems.add(ProblemFrame.read(body));
      case ReportFormat.FILE ->
          files.put(FrameReader.need(type, body, 2 * Long.BYTES).getLong(), body.getLong());
      case ReportFormat.DIGESTS -> digests(body);
      case ReportFormat.SERVICE_DIGEST -> {
        long digest = FrameReader.need(type, body, Long.BYTES).getLong();
        services.put(word(body), digest);
      }
      case ReportFormat.ANSWERED ->
          questions.add(FrameReader.need(type, body, Long.BYTES).getLong());
      case ReportFormat.SETTING -> settings.add(setting(type, body));
      case ReportFormat.DRAIN -> drains.add(setting(type, body));
      case ReportFormat.QUORUMS -> tracks = FrameReader.need(type, body, 1).get() != 0;
      case ReportFormat.REVISION ->
          revision =
              new PeerReport.FileRevision(
                  field(type, body), FrameReader.oneLine(body, ReportFormat.LONGEST_REVISION));
      case ReportFormat.LACKING -> lacking.add(word(body));
      case ReportFormat.KUBERNETES ->
          kubernetes =
              new PeerReport.Kubernetes(
                  FrameReader.need(type, body, ReportFormat.KUBERNETES_BYTES).get() != 0,
                  body.getLong(),
                  body.getInt(),
                  body.getLong(),
                  FrameReader.address(body, body.remaining()));
      default -> {
        InetAddress address = FrameReader.address(body, body.remaining());
        if (address != null) {
          barred.add(address);
        }
      }
    }
  }

  private static int most(int type) {
    return switch (type) {
      case ReportFormat.DIGESTS, ReportFormat.QUORUMS, ReportFormat.KUBERNETES -> 1;
      case ReportFormat.TROUBLE, ReportFormat.PROBLEM -> PeerReport.MOST_WARNINGS;
      default -> PeerReport.MOST_ENTRIES;
    };
  }

  private void digests(ByteBuffer body) throws ProtocolException {
    if (FrameReader.need(ReportFormat.DIGESTS, body, 1).get() == ServiceDigests.FORMAT) {
      listed =
          FrameReader.need(ReportFormat.DIGESTS, body, ReportFormat.DIGESTS_BYTES - 1).getLong();
      question = body.getLong();
      answered = body.getLong();
      for (int i = 0; i < ServiceDigests.BUCKETS; i++) {
        buckets.add(body.getLong());
      }
    }
  }

  private Setting setting(int type, ByteBuffer body) throws ProtocolException {
    return new Setting(field(type, body), field(type, body), field(type, body), word(body));
  }

  private String field(int type, ByteBuffer body) throws ProtocolException {
    int length = FrameReader.need(type, body, 1).get() & 0xff;
    ByteBuffer text = FrameReader.need(type, body, length).slice(body.position(), length);
    body.position(body.position() + length);
    return word(text);
  }

  private String word(ByteBuffer body) {
    String raw = StandardCharsets.UTF_8.decode(body.duplicate()).toString();
    return words.computeIfAbsent(
        raw.substring(0, Math.min(raw.length(), ReportFormat.LONGEST_WORD)),
        _ -> FrameReader.oneLine(body, ReportFormat.LONGEST_WORD));
  }

  /** The report; null: the director has sent none. */
  @Nullable PeerReport complete() {
    words.clear();
    if (!begun) {
      return null;
    }
    var answer = new ServiceDigests.Answer(questions, answered, settings);
    return new PeerReport(
        version,
        trouble,
        troubleCount,
        problems,
        buckets.isEmpty()
            ? null
            : new ServiceDigests(buckets, listed, services, drains, question, answer),
        tracks == null ? null : new PeerReport.Quorums(tracks, lacking, barred),
        kubernetes,
        files,
        revision);
  }
}
