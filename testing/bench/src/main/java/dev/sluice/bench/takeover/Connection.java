package dev.sluice.bench.takeover;

import dev.sluice.linux.Addresses;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;

/**
 * Describes a TCP connection or UDP flow that a {@link Client} opens: its service, its traffic
 * pattern, its relation to earlier connections, and its addresses. Port 0 in {@code from} means any
 * free port.
 */
record Connection(
    Target target, Kind kind, Origin origin, InetSocketAddress from, InetSocketAddress to) {

  /**
   * The traffic pattern, defined by which side is silent during a request. That decides whose
   * packet reaches a new master first.
   */
  enum Kind {
    /** The server, before its answer. */
    WAIT,
    /** The client, in the middle of its request. */
    UPLOAD,
    /** The server, in each of three exchanges, as with TLS. */
    DIALOG,
    /** The client, between its requests. */
    KEEP_ALIVE,
    /** The client, during the one transfer of a short FTP session. */
    FTP_LOGIN;

    static final List<Kind> SHORT = List.of(WAIT, UPLOAD, DIALOG);

    /**
     * Whether each answer completes a request, after which the {@link Load} decides what follows.
     */
    boolean isSession() {
      return !SHORT.contains(this);
    }
  }

  /** How a connection is related to earlier ones. */
  enum Origin {
    NEW_PORT,
    /** It has the source port of a connection that has just ended. */
    REUSED_PORT,
    /** It has the source port of an open connection to another port of the same VIP. */
    SHARED_PORT,
    /** It must reach the server of its FTP session. */
    FTP_DATA
  }

  /** The same connection from the port that the kernel has chosen. */
  Connection boundTo(InetSocketAddress local) {
    return new Connection(target, kind, origin, local, to);
  }

  @Override
  public String toString() {
    return "%s to %s (%s, %s)"
        .formatted(text(from), text(to), kind, origin)
        .toLowerCase(Locale.ROOT);
  }

  private static String text(InetSocketAddress address) {
    return Addresses.endpoint(Addresses.text(address.getAddress()), address.getPort());
  }
}
