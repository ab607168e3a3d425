package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Makes {@code lvs_settings} true: sysctls and timeouts. They are the whole namespace's, so what a
 * configuration no longer says gets the machine's value back.
 */
final class KernelSettings {
  private static final String PREFIX = "net.ipv4.vs.";
  private static final File FOLDER = new File("/proc/sys/net/ipv4/vs");

  private static final Set<String> NO_SYSCTLS =
      Set.of(
          "timeout_tcp",
          "timeout_tcpfin",
          "timeout_udp",
          "connections",
          "sync_period",
          "attach_last",
          "ipvs_order",
          "udp_is_inactive");

  /** These appear with the module of their scheduler. */
  private static final Set<String> LATE = Set.of("lblc_expiration", "lblcr_expiration");

  /** The kernel's default. */
  private static final int SYNC_PERIOD = 50;

  private static final String QUIESCENT = "expire_quiescent_template";

  private final KernelIpvs kernel;
  private final OwnEntries own;
  private Map<String, Integer> said = Map.of();
  private List<PlaneWarning> warnings = List.of();

  /** Whether persistent clients have to leave a server; unknown before the first table. */
  private boolean leaving;

  private boolean hasTable;

  KernelSettings(KernelIpvs kernel, OwnEntries own) {
    this.kernel = kernel;
    this.own = own;
  }

  /** Takes those of a configuration. */
  void configure(List<LvsSetting> settings) {
    said = new LinkedHashMap<>();
    settings.forEach(s -> said.put(s.name(), s.value()));
    sysctls();
    timeouts(
        new Timeouts(
            said.getOrDefault("timeout_tcp", 0),
            said.getOrDefault("timeout_tcpfin", 0),
            said.getOrDefault("timeout_udp", 0)));
  }

  /**
   * Follows the table. IPVS sends persistent clients back to a server of weight 0, whether it is
   * drained or dead; the only switch against that is for all services.
   *
   * @param newServices whether the kernel may have loaded a scheduler
   */
  void follow(ServiceTable table, boolean newServices) {
    boolean now = table.services().stream().anyMatch(KernelSettings::losesPersistentClients);
    if (now != leaving || !hasTable || (newServices && LATE.stream().anyMatch(said::containsKey))) {
      leaving = now;
      hasTable = true;
      sysctls();
    }
  }

  private static boolean losesPersistentClients(ServiceTable.Service s) {
    return s.persistence().timeoutSeconds() > 0
        && s.reals().stream().anyMatch(r -> r.lost() != ServiceTable.Lost.NO);
  }

  private void sysctls() {
    Map<String, Integer> wanted = new LinkedHashMap<>();
    // As the XDP plane: the client of a dead server is reset, and need not wait for its timeout.
    wanted.put("expire_nodest_conn", 1);
    if (leaving) {
      wanted.put(QUIESCENT, 1);
    }
    wanted.putAll(said);
    wanted.keySet().removeAll(NO_SYSCTLS);
    TemporarySysctls.giveBack(
        names().stream()
            .filter(name -> !wanted.containsKey(name) && (hasTable || !name.equals(QUIESCENT)))
            .map(PREFIX::concat)
            .toList());
    List<PlaneWarning> found = new ArrayList<>();
    wanted.forEach((name, value) -> {
      try {
        TemporarySysctls.borrow(PREFIX + name, text(name, value));
        if (!LATE.contains(name) && Sysctl.read(PREFIX + name).isEmpty()) {
          found.add(
              refused(name, "this kernel has no " + PREFIX + name, "take it out of lvs_settings"));
        }
      } catch (SyscallException e) {
        found.add(
            refused(
                name,
                String.valueOf(e.getMessage()),
                "where the daemon is started: "
                    + Permanent.module("ip_vs")
                    + " && "
                    + Permanent.sysctl(PREFIX + name + "='" + text(name, value) + "'")));
      }
    });
    warnings = found;
  }

  private static PlaneWarning refused(String name, String fact, String remedy) {
    return new PlaneWarning(
        PlaneWarning.Kind.SETTING_REFUSED, PREFIX + name, new Diagnosis(fact, remedy));
  }

  /** The kernel has threshold and period in one sysctl. */
  private String text(String name, int value) {
    return name.equals("sync_threshold")
        ? value + " " + said.getOrDefault("sync_period", SYNC_PERIOD)
        : Integer.toString(value);
  }

  private static List<String> names() {
    String[] names = FOLDER.list();
    return names == null ? List.of() : Arrays.asList(names);
  }

  /** Sets the timeouts that are not 0, and gives the others back. */
  private void timeouts(Timeouts wanted) {
    Timeouts former = own.formerTimeouts();
    change(wanted.or(former));
    own.formerTimeouts(where(wanted, own.formerTimeouts()));
    own.write();
  }

  /** Sets the timeouts that are not 0. */
  void change(Timeouts wanted) {
    Timeouts present = kernel.timeouts();
    if (!wanted.or(present).equals(present)) {
      own.formerTimeouts(own.formerTimeouts().or(where(wanted, present)));
      own.write(); // first: we may be killed between the two
      kernel.change(new KernelChange.SetTimeouts(wanted));
    }
  }

  /** The fields of the second that the first has; the others 0. */
  private static Timeouts where(Timeouts given, Timeouts values) {
    return new Timeouts(
        given.tcp() == 0 ? 0 : values.tcp(),
        given.tcpFin() == 0 ? 0 : values.tcpFin(),
        given.udp() == 0 ? 0 : values.udp());
  }

  /** Gives the machine all its values back. */
  void giveBack() {
    TemporarySysctls.giveBack(names().stream().map(PREFIX::concat).toList());
    timeouts(Timeouts.PLANE);
  }

  /** Settings that are not in force. */
  List<PlaneWarning> warnings() {
    return warnings;
  }
}
