package dev.sluice.sync.machine;

import dev.sluice.sync.codec.SyncMessage.Hello;
import org.jspecify.annotations.Nullable;

/**
 * Creates the hello that opens a sync link, and decides from the two directors' hellos whether the
 * link may continue. It may not if their ranges of protocol versions do not overlap, or if a
 * director has connected to itself.
 */
public final class VersionNegotiation {
  /** The newest protocol version that this release supports. */
  public static final int VERSION = 1;

  /** The oldest protocol version that this release supports. */
  public static final int MIN_VERSION = 1;

  /**
   * The refusal reason for a director that has connected to itself. That is not a configuration
   * error, because all directors may have the same list of peers.
   */
  public static final String SELF_CONNECTION_REASON = "it is this director itself";

  private VersionNegotiation() {}

  /** Creates the local hello, given the random ID of this process. */
  public static Hello createHello(long incarnationId) {
    return new Hello(VERSION, MIN_VERSION, incarnationId);
  }

  /**
   * Returns whether both hellos come from the same process, which means that a director has
   * connected to itself.
   */
  static boolean isSelf(Hello local, Hello remote) {
    return local.incarnationId() == remote.incarnationId();
  }

  /**
   * Returns why the two directors cannot sync, as a message for the local operator, or null if they
   * can.
   */
  public static @Nullable String refusalReason(Hello local, Hello remote) {
    if (isSelf(local, remote)) {
      return SELF_CONNECTION_REASON;
    }
    if (local.version() < remote.minVersion()) {
      return "it speaks version %s of the protocol, this director only %s: upgrade this one"
          .formatted(formatVersions(remote), formatVersions(local));
    }
    if (remote.version() < local.minVersion()) {
      return "it speaks only version %s of the protocol, this director %s: upgrade the peer"
          .formatted(formatVersions(remote), formatVersions(local));
    }
    return null;
  }

  private static String formatVersions(Hello hello) {
    return hello.minVersion() == hello.version()
        ? Integer.toString(hello.version())
        : hello.minVersion() + " to " + hello.version();
  }
}
