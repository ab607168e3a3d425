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

/**
 * Assembles a peer's {@link PeerReport} (its version, problems and configuration digests) from the
 * frames that {@link PeerReportFormat} describes, and limits the number of frames of each type.
 * Service digests in another format are skipped. Each {@link DirectorSummaryReader} owns one
 * instance, and uses it on the link's thread.
 */
final class PeerReportReader {
  private boolean started;

  /** The peer's total number of warnings, or -1 if the peer does not know it yet. */
  private int troubleCount;

  private String version = "";
  private final List<String> trouble = new ArrayList<>();

  private final List<PeerReport.ProblemLine> problems = new ArrayList<>();
  private final Map<Long, Long> files = new HashMap<>();
  private final List<Long> buckets = new ArrayList<>();
  private long listedBuckets;
  private long requestId;
  private long responseBuckets;
  private final Map<String, Long> services = new HashMap<>();
  private final Set<Long> answeredRequestIds = new HashSet<>();
  private final List<Setting> settings = new ArrayList<>();
  private final List<Setting> drains = new ArrayList<>();

  private @Nullable Boolean tracksQuorum;
  private final Set<String> servicesWithoutQuorum = new HashSet<>();
  private final Set<InetAddress> ineligibleAddresses = new HashSet<>();
  private final Set<InetAddress> serverAddresses = new HashSet<>();
  private @Nullable Set<InetAddress> floatingAddresses;
  private PeerReport.@Nullable Kubernetes kubernetes;
  private PeerReport.@Nullable FileRevision revision;

  /**
   * Maps raw tokens, which are short texts such as names and values, to sanitized ones. Most tokens
   * of a long response repeat, so each is sanitized and stored only once.
   */
  private final Map<String, String> tokenCache = new HashMap<>();

  /**
   * The number of frames read so far, indexed by frame type minus the lowest type, {@code REPORT}.
   */
  private final int[] frameCounts = new int[PeerReportFormat.FILE - PeerReportFormat.REPORT + 1];

  void read(int type, ByteBuffer body) throws ProtocolException {
    // The REPORT frame must come first, and only once.
    if (started == (type == PeerReportFormat.REPORT)) {
      throw new ProtocolException("it sent its report out of sequence");
    }
    if (++frameCounts[type - PeerReportFormat.REPORT] > maxFrames(type)) {
      throw new ProtocolException(
          "it sent more than " + maxFrames(type) + " frames of type " + type);
    }
    switch (type) {
      case PeerReportFormat.REPORT -> {
        started = true;
        troubleCount = Math.max(-1, FrameReader.requireBytes(type, body, Integer.BYTES).getInt());
        version = readToken(body);
      }
      case PeerReportFormat.TROUBLE ->
          trouble.add(FrameReader.readSanitizedLine(body, FrameFormat.MAX_REASON_CHARS));
      case PeerReportFormat.PROBLEM -> problems.add(ProblemFrame.read(body));
      case PeerReportFormat.FILE ->
          files.put(FrameReader.requireBytes(type, body, 2 * Long.BYTES).getLong(), body.getLong());
      case PeerReportFormat.DIGESTS -> readDigests(body);
      case PeerReportFormat.SERVICE_DIGEST -> {
        long digest = FrameReader.requireBytes(type, body, Long.BYTES).getLong();
        services.put(readToken(body), digest);
      }
      case PeerReportFormat.ANSWERED_REQUEST ->
          answeredRequestIds.add(FrameReader.requireBytes(type, body, Long.BYTES).getLong());
      case PeerReportFormat.SETTING -> settings.add(readSetting(type, body));
      case PeerReportFormat.DRAIN -> drains.add(readSetting(type, body));
      case PeerReportFormat.QUORUMS ->
          tracksQuorum = FrameReader.requireBytes(type, body, 1).get() != 0;
      case PeerReportFormat.REVISION ->
          revision =
              new PeerReport.FileRevision(
                  readPrefixedToken(type, body),
                  FrameReader.readSanitizedLine(body, PeerReportFormat.MAX_REVISION_CHARS));
      case PeerReportFormat.FLOATING_ADDRESSES -> floatingAddresses = readAddresses(type, body);
      case PeerReportFormat.QUORUM_MISSING -> servicesWithoutQuorum.add(readToken(body));
      case PeerReportFormat.KUBERNETES ->
          kubernetes =
              new PeerReport.Kubernetes(
                  FrameReader.requireBytes(type, body, PeerReportFormat.KUBERNETES_BYTES).get()
                      != 0,
                  body.getLong(),
                  body.getInt(),
                  body.getLong(),
                  FrameReader.readAddress(body, body.remaining()));
      default -> {
        InetAddress address = FrameReader.readAddress(body, body.remaining());
        if (address != null) {
          (type == PeerReportFormat.SERVER_ADDRESS ? serverAddresses : ineligibleAddresses)
              .add(address);
        }
      }
    }
  }

  private static Set<InetAddress> readAddresses(int type, ByteBuffer body)
      throws ProtocolException {
    Set<InetAddress> addresses = new HashSet<>();
    while (body.hasRemaining()) {
      int length = body.get() & 0xff;
      InetAddress address =
          FrameReader.readAddress(FrameReader.requireBytes(type, body, length), length);
      if (address != null) {
        addresses.add(address);
      }
    }
    return addresses;
  }

  private static int maxFrames(int type) {
    return switch (type) {
      case PeerReportFormat.DIGESTS, PeerReportFormat.QUORUMS, PeerReportFormat.KUBERNETES -> 1;
      case PeerReportFormat.TROUBLE, PeerReportFormat.PROBLEM -> PeerReport.MAX_WARNINGS;
      default -> PeerReport.MAX_ENTRIES;
    };
  }

  private void readDigests(ByteBuffer body) throws ProtocolException {
    if (FrameReader.requireBytes(PeerReportFormat.DIGESTS, body, 1).get()
        == ServiceDigests.FORMAT) {
      listedBuckets =
          FrameReader.requireBytes(
                  PeerReportFormat.DIGESTS, body, PeerReportFormat.DIGESTS_BYTES - 1)
              .getLong();
      requestId = body.getLong();
      responseBuckets = body.getLong();
      for (int i = 0; i < ServiceDigests.BUCKETS; i++) {
        buckets.add(body.getLong());
      }
    }
  }

  private Setting readSetting(int type, ByteBuffer body) throws ProtocolException {
    return new Setting(
        readPrefixedToken(type, body),
        readPrefixedToken(type, body),
        readPrefixedToken(type, body),
        readToken(body));
  }

  private String readPrefixedToken(int type, ByteBuffer body) throws ProtocolException {
    int length = FrameReader.requireBytes(type, body, 1).get() & 0xff;
    ByteBuffer text = FrameReader.requireBytes(type, body, length).slice(body.position(), length);
    body.position(body.position() + length);
    return readToken(text);
  }

  private String readToken(ByteBuffer body) {
    String raw = StandardCharsets.UTF_8.decode(body.duplicate()).toString();
    return tokenCache.computeIfAbsent(
        raw.substring(0, Math.min(raw.length(), PeerReportFormat.MAX_TOKEN_CHARS)),
        _ -> FrameReader.readSanitizedLine(body, PeerReportFormat.MAX_TOKEN_CHARS));
  }

  /** Returns the assembled report, or null if the peer has sent none. */
  @Nullable PeerReport build() {
    tokenCache.clear();
    if (!started) {
      return null;
    }
    var response = new ServiceDigests.Response(answeredRequestIds, responseBuckets, settings);
    return new PeerReport(
        version,
        trouble,
        troubleCount,
        problems,
        buckets.isEmpty()
            ? null
            : new ServiceDigests(buckets, listedBuckets, services, drains, requestId, response),
        tracksQuorum == null
            ? null
            : new PeerReport.Quorums(tracksQuorum, servicesWithoutQuorum, ineligibleAddresses),
        kubernetes,
        files,
        revision,
        serverAddresses,
        floatingAddresses);
  }
}
