package dev.sluice.report.status;

import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.check.CheckSnapshot;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.readiness.Hold;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A service at one moment, not yet in words: the metrics need none of them.
 *
 * @param key of its packets
 * @param quorate whether it has its quorum; by a firewall mark that nothing makes here, too
 * @param sorry null: none configured
 * @param failsOpen whether {@code fail_open} sends clients to servers that are down
 * @param counted by the plane; zeros where there is none
 * @param drops packets that were dropped, by the plane's verdict
 * @param seen addresses of this machine that servers with full NAT see
 * @param synProxy whether its SYN proxy is on now
 * @param byHand made by ipvsadm, not by the configuration
 * @param unforwarded why this director cannot forward it; null: it can
 * @param hold what keeps {@code /healthz} from counting it; null: nothing does
 * @param configuredName null: it has none
 * @param clients on all directors together; null: there was no attempt in the last minute
 */
public record ServiceSnapshot(
    VirtualServer.Key key,
    String scheduler,
    String mode,
    ServiceCondition state,
    boolean quorate,
    int quorum,
    @Nullable RealKey sorry,
    boolean sorryActive,
    boolean failsOpen,
    Plane.Counters counted,
    Map<String, Long> drops,
    List<Real> reals,
    List<String> seen,
    boolean synProxy,
    boolean byHand,
    Serving serving,
    @Nullable String unforwarded,
    @Nullable Hold hold,
    Persistence persistence,
    @Nullable String configuredName,
    @Nullable ClientRates clients) {

  /**
   * A real server, also a dead one.
   *
   * @param place where packets of this service reach it
   * @param weight in effect now
   * @param sinceNanos of its state, on the scale of {@link System#nanoTime}; null: not known
   * @param unusable why no packet can reach it, whatever its checks say; null: they can
   * @param session what its {@code BFD_CHECK} says as long as it passes; null: it has none, or the
   *     plane cannot use the server
   * @param name null: it has none
   * @param paused why; null: it is not
   * @param redispatched null: the service has no redispatch
   * @param weightSource where its weight comes from; null: from the configuration
   */
  public record Real(
      RealKey place,
      ServerCondition state,
      int weight,
      int configuredWeight,
      Plane.RealCounters counted,
      @Nullable Long sinceNanos,
      @Nullable Diagnosis unusable,
      @Nullable String session,
      List<CheckSnapshot> checks,
      boolean silent,
      boolean reserve,
      @Nullable String name,
      @Nullable ServerDrain drain,
      @Nullable String paused,
      @Nullable Long redispatched,
      @Nullable String weightSource) {}

  /** The virtual address, or {@code fwmark 7}. */
  public String vip() {
    return key.mark() == 0 ? Addresses.text(key.address()) : "fwmark " + key.mark();
  }

  /** In lower case. */
  public String protocol() {
    return key.protocol().name().toLowerCase(Locale.ROOT);
  }

  /** {@code 192.0.2.10:80/tcp}. */
  public String name() {
    return Addresses.endpoint(vip(), key.port()) + "/" + protocol();
  }
}
