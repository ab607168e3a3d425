package dev.sluice.director.catalog;

import dev.sluice.config.model.check.BfdCheck;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code BFD_CHECK}: no client is sent to a server whose BFD session is down. */
public final class BfdChecks {
  private static final String SUBJECT = "BFD session ";

  /** Sessions that are down, with the reason. */
  private final Map<String, String> down = new HashMap<>();

  /** Creates one in its initial state. */
  public BfdChecks() {}

  /**
   * Sets the state of a session.
   *
   * @param up null: it cannot run, and says nothing about any server
   * @return whether that changes anything for servers
   */
  public boolean session(String session, @Nullable Boolean up, String evidence) {
    return Boolean.FALSE.equals(up)
        ? !evidence.equals(down.put(session, evidence))
        : down.remove(session) != null;
  }

  /** A service's servers whose session is down, with the reason. */
  public Map<RealKey, Diagnosis> lost(VirtualServer service) {
    Map<RealKey, Diagnosis> lost = new HashMap<>();
    if (down.isEmpty()) {
      return lost;
    }
    for (RealServer real : service.realServers()) {
      for (BfdCheck check : real.bfdChecks()) {
        String evidence = down.get(check.bfdInstance());
        if (evidence != null) {
          lost.put(
              new RealKey(real.address(), real.port()),
              Diagnosis.of(SUBJECT + check.bfdInstance() + " is down: " + evidence));
        }
      }
    }
    return lost;
  }

  /** The text about a service's servers whose session is not down. */
  public static Map<RealKey, String> calm(VirtualServer service) {
    Map<RealKey, String> calm = new HashMap<>();
    for (RealServer real : service.realServers()) {
      for (BfdCheck check : real.bfdChecks()) {
        calm.put(
            new RealKey(real.address(), real.port()),
            SUBJECT + check.bfdInstance() + " is not down");
      }
    }
    return calm;
  }
}
