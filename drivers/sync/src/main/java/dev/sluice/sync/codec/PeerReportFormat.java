package dev.sluice.sync.codec;

import dev.sluice.sync.ServiceDigests;

/**
 * The frame types and limits for a {@link PeerReport}, which carries a director's version, problems
 * and configuration digests. {@link PeerReportWriter} and {@link PeerReportReader} share these
 * constants.
 *
 * <p>The frames are part of a director's summary, the state that it publishes to its peers, and
 * precede the {@link FrameFormat#DIRECTOR} frame of that summary. Releases that do not know them
 * skip them. A text is preceded by its length (8 bits), unless it is the last field of its frame.
 */
final class PeerReportFormat {
  /** Starts the report: the number of warnings (32 bits), and the sluice version. */
  static final int REPORT = 30;

  /** The text of one warning. */
  static final int TROUBLE = 31;

  /**
   * The digests of the services, which are hashed into buckets as {@link ServiceDigests} describes:
   * their format (8 bits), then the mask of listed buckets, the request ID, the mask of buckets in
   * the response, and the digest of each bucket (64 bits each).
   */
  static final int DIGESTS = 32;

  static final int DIGESTS_BYTES = 1 + (3 + ServiceDigests.BUCKETS) * Long.BYTES;

  /** The digest of one service (64 bits), and the service's name. */
  static final int SERVICE_DIGEST = 33;

  /** The ID (64 bits) of a peer's request to which the report responds. */
  static final int ANSWERED_REQUEST = 34;

  /** One setting in the response: service, server, name and value. */
  static final int SETTING = 35;

  /** The drain state of one server, in the format of {@link #SETTING}. */
  static final int DRAIN = 36;

  /** Whether the director has {@code track_quorum} (8 bits). */
  static final int QUORUMS = 37;

  /** The name of a service that lacks its quorum. */
  static final int QUORUM_MISSING = 38;

  /** A VIP for which the director does not preempt, because a quorum is missing. */
  static final int INELIGIBLE_ADDRESS = 39;

  /**
   * The Kubernetes state: whether the API server responds (8 bits), the tie-breaker (64 bits), the
   * number (32 bits) and the digest (64 bits) of the Services' addresses, and optionally a VIP of
   * the VRRP instance that carries them.
   */
  static final int KUBERNETES = 49;

  static final int KUBERNETES_BYTES = 1 + Long.BYTES + Integer.BYTES + Long.BYTES;

  /** One problem; see {@link ProblemFrame}. */
  static final int PROBLEM = 50;

  /**
   * The director's address in the {@code cluster} block, as text, and the revision of its files.
   */
  static final int REVISION = 52;

  static final int MAX_REVISION_CHARS = 512;

  /** All floating addresses, each preceded by its length (8 bits). The list may be empty. */
  static final int FLOATING_ADDRESSES = 58;

  static final int MAX_FLOATING_ADDRESSES = 1_000;

  /** An address under which the director is also a real server. */
  static final int SERVER_ADDRESS = 59;

  /** The digest of a file's name and the digest of its contents (64 bits each). */
  static final int FILE = 60;

  /** The maximum length of a name or a value, chosen so that four of them fit into one frame. */
  static final int MAX_TOKEN_CHARS = 72;

  private PeerReportFormat() {}

  static boolean isReportFrame(int type) {
    return (type >= REPORT && type <= INELIGIBLE_ADDRESS)
        || type == KUBERNETES
        || type == PROBLEM
        || type == REVISION
        || type == FLOATING_ADDRESSES
        || type == SERVER_ADDRESS
        || type == FILE;
  }
}
