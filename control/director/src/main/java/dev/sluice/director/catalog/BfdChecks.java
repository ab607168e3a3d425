package dev.sluice.director.catalog;

import dev.sluice.config.model.check.BfdCheck;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code BFD_CHECK}: a real server gets no clients while one of its BFD sessions is
 * down.
 *
 * <p>This class remembers which sessions are down, and maps them to the servers that name them.
 * {@link UnusableServerFinder} owns the instance and uses it on the core thread.
 */
public final class BfdChecks {
  private static final String MESSAGE_PREFIX = "BFD session ";

  /** The reason for each session that is down, by session name. */
  private final Map<String, String> downReasons = new HashMap<>();

  public BfdChecks() {}

  /**
   * Records the state of a BFD session.
   *
   * @param up true if the session is up, false if it is down, and null if it cannot run, in which
   *     case it takes no server down
   * @param reason why the session is down
   * @return whether the set of down sessions, or the reason for one, has changed
   */
  public boolean onSessionState(String session, @Nullable Boolean up, String reason) {
    return Boolean.FALSE.equals(up)
        ? !reason.equals(downReasons.put(session, reason))
        : downReasons.remove(session) != null;
  }

  /** Returns the servers of the service whose BFD session is down, each with the reason. */
  public Map<RealKey, Diagnosis> downServers(VirtualServer service) {
    Map<RealKey, Diagnosis> servers = new HashMap<>();
    if (downReasons.isEmpty()) {
      return servers;
    }
    for (RealServer real : service.realServers()) {
      for (BfdCheck check : real.bfdChecks()) {
        String reason = downReasons.get(check.bfdInstance());
        if (reason != null) {
          servers.put(
              new RealKey(real.address(), real.port()),
              Diagnosis.of(MESSAGE_PREFIX + check.bfdInstance() + " is down: " + reason));
        }
      }
    }
    return servers;
  }

  /**
   * Returns, for each server with a {@code BFD_CHECK}, the status message to show while its session
   * is not down.
   */
  public static Map<RealKey, String> notDownMessages(VirtualServer service) {
    Map<RealKey, String> messages = new HashMap<>();
    for (RealServer real : service.realServers()) {
      for (BfdCheck check : real.bfdChecks()) {
        messages.put(
            new RealKey(real.address(), real.port()),
            MESSAGE_PREFIX + check.bfdInstance() + " is not down");
      }
    }
    return messages;
  }
}
