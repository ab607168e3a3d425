package dev.sluice.sync.codec;

import dev.sluice.sync.ServiceDigests;

/**
 * The frames of a {@link PeerReport}. They belong to the next {@link FrameFormat#DIRECTOR}, and
 * releases without them skip them. A text that is not the last field has its length (8 bits) first.
 */
final class ReportFormat {
  /** Begins the report: the number of warnings (32 bits), the version. */
  static final int REPORT = 30;

  /** A warning. */
  static final int TROUBLE = 31;

  /**
   * The format (8 bits), then the listed buckets, the question, the answered buckets and the digest
   * of each bucket (64 bits each).
   */
  static final int DIGESTS = 32;

  static final int DIGESTS_BYTES = 1 + (3 + ServiceDigests.BUCKETS) * Long.BYTES;

  /** The digest of a service (64 bits), and its name. */
  static final int SERVICE_DIGEST = 33;

  /** A question that is answered (64 bits). */
  static final int ANSWERED = 34;

  /** A setting of the answer: service, server, name and value. */
  static final int SETTING = 35;

  /** The same of a drain. */
  static final int DRAIN = 36;

  /** Whether it has {@code track_quorum} (8 bits). */
  static final int QUORUMS = 37;

  /** The name of a service that lacks its quorum. */
  static final int LACKING = 38;

  /** An address for which it does not preempt. */
  static final int BARRED = 39;

  /**
   * Whether its API server answers (8 bits), its number (64), the number (32) and the digest (64)
   * of its Services' addresses, and an address of their instance, which may be missing.
   */
  static final int KUBERNETES = 49;

  static final int KUBERNETES_BYTES = 1 + Long.BYTES + Integer.BYTES + Long.BYTES;

  /** See {@link ProblemFrame}. */
  static final int PROBLEM = 50;

  /** Its address in the {@code cluster} block, as a text, and the revision of its files. */
  static final int REVISION = 52;

  static final int LONGEST_REVISION = 512;

  /** The digests of a file's name and of its contents (64 bits each). */
  static final int FILE = 60;

  /** The most characters of a name or a value; four of them fit into one frame. */
  static final int LONGEST_WORD = 72;

  private ReportFormat() {}

  static boolean has(int type) {
    return (type >= REPORT && type <= BARRED)
        || type == KUBERNETES
        || type == PROBLEM
        || type == REVISION
        || type == FILE;
  }
}
