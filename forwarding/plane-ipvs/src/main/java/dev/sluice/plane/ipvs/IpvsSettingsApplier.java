package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.lvs.PersistentFixCommands;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.KernelConnectionTable;
import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Applies the configuration's {@code lvs_settings} to the kernel's IPVS: the sysctls below {@code
 * net.ipv4.vs}, and the connection timeouts.
 *
 * <p>These settings affect the whole network namespace. So the host's original values are
 * remembered, and each is restored once the configuration no longer sets it. A sysctl that the
 * kernel refuses becomes a warning. {@link IpvsPlane} calls this class under its lock.
 */
final class IpvsSettingsApplier {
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

  /** The sysctls that exist only after their scheduler's module has been loaded. */
  private static final Set<String> SCHEDULER_SYSCTLS =
      Set.of("lblc_expiration", "lblcr_expiration");

  /** The kernel's default. */
  private static final int SYNC_PERIOD = 50;

  private static final String QUIESCENT = "expire_quiescent_template";

  /** Retries are rare, because each one writes the file of the original values. */
  private static final int RETRY_INTERVAL_TICKS = 10;

  /**
   * With these, the kernel reports each connection when it is established, and again with its first
   * packet after 10 s. They override the file, in which they are meant for lvs_sync_daemon.
   */
  private static final Map<String, Integer> RELAY =
      Map.of(
          "sync_version", 1,
          "sync_ports", 1,
          "sync_persist_mode", 0,
          "sync_threshold", 0,
          "sync_refresh_period", KernelConnectionTable.REFRESH_SECONDS);

  private final IpvsNetlinkClient kernel;
  private final OwnedIpvsEntries managed;
  private Map<String, Integer> configured = Map.of();
  private List<PlaneWarning> warnings = List.of();

  /**
   * Whether persistent clients have to leave some server, which needs {@code
   * expire_quiescent_template}. Meaningless before the first table.
   */
  private boolean expireTemplates;

  private boolean hasTable;
  private volatile boolean relays;
  private volatile boolean standsBy;

  /** For how many more ticks a takeover overrides {@link #standsBy}, which follows it later. */
  private final AtomicInteger takeoverTicks = new AtomicInteger();

  private boolean keepsHostDefaults;

  /** Whether a drain ends by resetting its connections, which needs {@code expire_nodest_conn}. */
  private boolean resetsDrained;

  /** The values of the sysctls that could not be set, by their full names. */
  private final Map<String, String> failedSysctls = new LinkedHashMap<>();

  private long ticks;

  IpvsSettingsApplier(IpvsNetlinkClient kernel, OwnedIpvsEntries managed) {
    this.kernel = kernel;
    this.managed = managed;
  }

  void keepHostDefaults() {
    keepsHostDefaults = true;
  }

  /** Keeps the sysctls of a killed daemon's relay until {@link #setRelay} is called. */
  void adoptRelay() {
    relays = true;
  }

  /**
   * Sets whether the kernel's sync threads run for the {@link SyncRelay}.
   *
   * @param standby whether all VIPs are at other directors
   */
  void setRelay(boolean on, boolean standby) {
    if (on != relays || (on && standby != standsBy)) {
      takeoverTicks.set(0);
      relays = on;
      standsBy = standby;
      applySysctls();
    }
  }

  /** Lets the kernel forward in spite of {@code backup_only}. Needs no lock. */
  void prepareTakeover() {
    if (relays && standsBy) {
      takeoverTicks.set(2);
      try {
        TemporarySysctls.set(PREFIX + "backup_only", "0");
      } catch (SyscallException _) {
        // The next change of the sysctls tries again, and reports a refusal.
      }
    }
  }

  /** Applies the settings of a configuration. */
  void configure(List<LvsSetting> settings) {
    configured = new LinkedHashMap<>();
    settings.forEach(s -> configured.put(s.name(), s.value()));
    applySysctls();
    applyTimeouts(
        new Timeouts(
            configured.getOrDefault("timeout_tcp", 0),
            configured.getOrDefault("timeout_tcpfin", 0),
            configured.getOrDefault("timeout_udp", 0)));
  }

  /**
   * Adapts the sysctls to a new table. By default, IPVS sends persistent clients back to a server
   * with weight 0, even if the server is drained or dead. The only switch against that applies to
   * all services, so it is on only while some service needs it.
   *
   * @param newServices whether services have changed, so that the kernel may have loaded a
   *     scheduler's module
   */
  void onTable(ServiceTable table, boolean newServices) {
    boolean needsExpiry =
        table.services().stream().anyMatch(IpvsSettingsApplier::losesPersistentClients);
    boolean needsReset =
        keepsHostDefaults
            && table.services().stream()
                .flatMap(s -> s.reals().stream())
                .anyMatch(r -> r.exclusion() == ServiceTable.Exclusion.DRAIN_EXPIRED);
    if (needsExpiry != expireTemplates
        || needsReset != resetsDrained
        || !hasTable
        || (newServices && SCHEDULER_SYSCTLS.stream().anyMatch(configured::containsKey))) {
      expireTemplates = needsExpiry;
      resetsDrained = needsReset;
      hasTable = true;
      applySysctls();
    }
  }

  private static boolean losesPersistentClients(ServiceTable.Service s) {
    return s.persistence().timeoutSeconds() > 0
        && s.reals().stream().anyMatch(r -> r.exclusion() != ServiceTable.Exclusion.NONE);
  }

  /** Retries the sysctls that could not be set, because the cause may have been a shortage. */
  void tick() {
    if (takeoverTicks.getAndUpdate(left -> Math.max(0, left - 1)) == 1) {
      applySysctls();
    }
    if (failedSysctls.isEmpty() || ++ticks % RETRY_INTERVAL_TICKS != 0) {
      return;
    }
    try {
      TemporarySysctls.set(failedSysctls);
    } catch (SyscallException _) {
      return; // The warnings stay.
    }
    applySysctls();
  }

  private void applySysctls() {
    Map<String, Integer> wanted = new LinkedHashMap<>();
    // As in the eBPF data plane, reset the client of a dead server instead of letting it time out.
    if (!keepsHostDefaults || resetsDrained) {
      wanted.put("expire_nodest_conn", 1);
    }
    if (expireTemplates) {
      wanted.put(QUIESCENT, 1);
    }
    wanted.putAll(configured);
    if (relays) {
      wanted.putAll(RELAY);
    }
    // The relay's receiver always runs, and with backup_only it would end all forwarding.
    if (relays && (!standsBy || takeoverTicks.get() > 0)) {
      wanted.put("backup_only", 0);
    }
    wanted.keySet().removeAll(NO_SYSCTLS);
    TemporarySysctls.revert(
        names().stream()
            .filter(name -> !wanted.containsKey(name) && (hasTable || !name.equals(QUIESCENT)))
            .map(PREFIX::concat)
            .toList());
    List<PlaneWarning> found = new ArrayList<>();
    failedSysctls.clear();
    wanted.forEach((name, value) -> {
      try {
        TemporarySysctls.set(PREFIX + name, text(name, value));
        if (!SCHEDULER_SYSCTLS.contains(name) && Sysctl.read(PREFIX + name).isEmpty()) {
          found.add(
              refused(name, "this kernel has no " + PREFIX + name, "take it out of lvs_settings"));
        }
      } catch (SyscallException e) {
        failedSysctls.put(PREFIX + name, text(name, value));
        found.add(
            refused(
                name,
                String.valueOf(e.getMessage()),
                "where the daemon is started: "
                    + PersistentFixCommands.module("ip_vs")
                    + " && "
                    + PersistentFixCommands.sysctl(
                        PREFIX + name + "='" + text(name, value) + "'")));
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
        ? value + " " + (relays ? 0 : configured.getOrDefault("sync_period", SYNC_PERIOD))
        : Integer.toString(value);
  }

  private static List<String> names() {
    String[] names = FOLDER.list();
    return names == null ? List.of() : Arrays.asList(names);
  }

  /** Sets the timeouts that are not 0, and restores the host's original values for the others. */
  private void applyTimeouts(Timeouts wanted) {
    Timeouts former = managed.formerTimeouts();
    change(wanted.withDefaults(former));
    managed.formerTimeouts(mask(wanted, managed.formerTimeouts()));
    managed.write();
  }

  /** Sets the timeouts that are not 0. */
  void change(Timeouts wanted) {
    Timeouts present = kernel.timeouts();
    if (!wanted.withDefaults(present).equals(present)) {
      managed.formerTimeouts(managed.formerTimeouts().withDefaults(mask(wanted, present)));
      // Store the original values first, in case the daemon is killed before the next line returns.
      managed.write();
      kernel.change(new KernelChange.SetTimeouts(wanted));
    }
  }

  /** Returns {@code values}, with 0 in each field that is 0 in {@code given}. */
  private static Timeouts mask(Timeouts given, Timeouts values) {
    return new Timeouts(
        given.tcp() == 0 ? 0 : values.tcp(),
        given.tcpFin() == 0 ? 0 : values.tcpFin(),
        given.udp() == 0 ? 0 : values.udp());
  }

  /** Restores all of the host's original sysctls and timeouts. */
  void restore() {
    failedSysctls.clear();
    TemporarySysctls.revert(names().stream().map(PREFIX::concat).toList());
    applyTimeouts(Timeouts.PLANE_DEFAULTS);
  }

  /** Returns a warning for each setting that could not be applied. */
  List<PlaneWarning> warnings() {
    return warnings;
  }
}
