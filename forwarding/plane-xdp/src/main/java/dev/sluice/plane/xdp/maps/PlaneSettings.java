package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TimeoutJiffies;
import dev.sluice.plane.xdp.options.DosDefenseState;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes the global settings of a running plane into the {@code struct config} that the BPF
 * programs read: the equivalents of the IPVS sysctls, the connection timeouts, and the IPVS
 * defenses against memory shortage ({@code drop_entry}, {@code drop_packet} and {@code
 * secure_tcp}).
 *
 * <p>It also controls the flags that make the programs drop the segments of unknown connections,
 * instead of letting the host reset them, while a peer or a previous plane may still deliver those
 * connections.
 *
 * <p>{@code XdpPlane} calls this class on the thread that owns the plane, unless a method says
 * otherwise.
 */
public final class PlaneSettings {
  private final MemorySegment config;
  private final int jiffiesPerSecond;
  private final int[] timeouts = new int[Layout.STATE_MASK + 1];
  private volatile ServiceTable.Timeouts planeTimeouts = ServiceTable.Timeouts.IPVS_DEFAULTS;
  private IpvsSysctls sysctls = IpvsSysctls.IPVS;
  private DosDefenseState defense =
      new DosDefenseState(DosDefenseState.Settings.OFF, false, 0, false);

  public PlaneSettings(MemorySegment config, int jiffiesPerSecond, IpvsSysctls initialSysctls) {
    this.config = config;
    this.jiffiesPerSecond = jiffiesPerSecond;
    writeTimeouts();
    setSysctls(initialSysctls);
    awaitConnections(false); // a killed daemon may have left it set
    virtualMacOverdueAt(0, false);
    endMigration();
  }

  /**
   * Stops waiting for the connections of a previous plane. That is needed after a migration has
   * failed, or its daemon was killed.
   */
  public void endMigration() {
    SharedMemory.updateBits(config, Layout.Config.KNOBS, Layout.KNOB_MIGRATING, 0);
  }

  /**
   * Prepares the plane to forward without a daemon. The next daemon may be 0.4.0, whose plane would
   * send the first segments of a rescheduled port to the port's previous server.
   */
  public void leave() {
    SharedMemory.updateBits(config, Layout.Config.CONN_REUSE_MODE, Layout.REUSE_AFTER_SILENCE, 0);
  }

  public IpvsSysctls sysctls() {
    return sysctls;
  }

  /** Changes the equivalents of the IPVS sysctls. They apply from the next packet on. */
  public void setSysctls(IpvsSysctls newSysctls) {
    sysctls = newSysctls;
    defense = DosDefenseState.of(newSysctls.defense(), availablePages(newSysctls.defense()));
    config.set(JAVA_INT, Layout.Config.CONN_REUSE_MODE, newSysctls.connReuseMode());
    config.set(
        JAVA_INT, Layout.Config.LBLC_EXPIRATION, jiffies(newSysctls.lblcExpirationSeconds()));
    config.set(
        JAVA_INT, Layout.Config.LBLCR_EXPIRATION, jiffies(newSysctls.lblcrExpirationSeconds()));
    writeDefense();
  }

  private int jiffies(int seconds) {
    return TimeoutJiffies.of(seconds, jiffiesPerSecond);
  }

  public ServiceTable.Timeouts timeouts() {
    return planeTimeouts;
  }

  /** Changes the plane's timeouts. A field that is 0 keeps its current value. */
  public void timeouts(ServiceTable.Timeouts wanted) {
    planeTimeouts = wanted.withDefaults(planeTimeouts);
    writeTimeouts();
  }

  /**
   * Returns how long connection entries live, in jiffies, indexed by state number. The array is not
   * a copy.
   */
  public int[] timeoutsByState() {
    return timeouts;
  }

  private void writeTimeouts() {
    for (ConnectionState state : ConnectionState.values()) {
      timeouts[state.number()] = jiffies(state.timeoutSeconds(planeTimeouts));
    }
    for (int i = 0; i < timeouts.length; i++) {
      config.set(JAVA_INT, Layout.Config.TIMEOUT + i * 4L, timeouts[i]);
    }
    config.set(JAVA_INT, Layout.Config.HALF_SECOND, Math.max(1, jiffiesPerSecond / 2));
  }

  /**
   * Sets whether a peer's connections are on their way here, during which time segments without an
   * entry are dropped. Any thread may call it without a lock, because the flag in shared memory is
   * the only copy.
   */
  public void awaitConnections(boolean awaited) {
    try {
      SharedMemory.updateBits(
          config,
          Layout.Config.KNOBS,
          Layout.KNOB_AWAITING_SYNC,
          awaited ? Layout.KNOB_AWAITING_SYNC : 0);
    } catch (IllegalStateException _) {
      // The plane has been closed, and its tables are no longer mapped.
    }
  }

  /**
   * Returns whether the BPF programs currently drop the segments that the host would otherwise
   * reset. May be called from any thread.
   */
  public boolean awaitsConnections() {
    long awaitingFromNanos = config.get(JAVA_LONG, Layout.Config.AWAIT_SYNC_FROM);
    return (config.get(JAVA_INT, Layout.Config.KNOBS) & Layout.KNOB_AWAITING_SYNC) != 0
        || (awaitingFromNanos != 0 && System.nanoTime() >= awaitingFromNanos);
  }

  /**
   * Sets the time from which the BPF programs treat this daemon as frozen or dead, and keep the
   * kernel from answering for a virtual MAC that another router takes over. Any thread may call it
   * without a lock.
   *
   * @param nanos a time on the scale of {@link System#nanoTime}, or 0 for never
   * @param holdResets whether segments without an entry are also dropped from then on
   */
  public void virtualMacOverdueAt(long nanos, boolean holdResets) {
    try {
      // AWAIT_SYNC_NO_HOLD is a high bit that moves the time far into the future, so that segments
      // are never dropped. The program for virtual MACs masks the bit out, and still sees the
      // deadline.
      config.set(
          JAVA_LONG,
          Layout.Config.AWAIT_SYNC_FROM,
          holdResets || nanos == 0 ? nanos : nanos | Layout.AWAIT_SYNC_NO_HOLD);
    } catch (IllegalStateException _) {
      // The plane has been closed, and its tables are no longer mapped.
    }
  }

  private void writeDefense() {
    int secure = defense.secureTcp() ? Layout.KNOB_SECURE_TCP : 0;
    int flags = sysctls.flags() | secure;
    int preservedFlags =
        Layout.KNOB_AWAITING_SYNC
            | Layout.KNOB_MIGRATING
            | Layout.KNOB_SYNC_ENABLED
            | Layout.KNOB_SYNC_RECORDS
            | Layout.KNOB_SYNC_SHARED
            | Layout.KNOB_STAMPS;
    SharedMemory.updateBits(config, Layout.Config.KNOBS, ~preservedFlags, flags);
    config.set(JAVA_INT, Layout.Config.DROP_RATE, defense.dropRate());
  }

  /**
   * Switches the automatic defenses on or off by the host's free memory. Called once per second.
   *
   * @return whether {@code drop_entry} is active, so that the sweep must shed entries
   */
  public boolean updateDefenses() {
    if (sysctls.defense().isAutomatic()) {
      defense = DosDefenseState.of(defense.settings(), availablePages(sysctls.defense()));
      writeDefense();
    }
    return defense.dropsEntries();
  }

  /**
   * Returns the host's free and buffer memory in pages of 4 KB. {@code /proc/meminfo} is read only
   * if a defense is in an automatic mode.
   */
  private static long availablePages(DosDefenseState.Settings settings) {
    if (!settings.isAutomatic()) {
      return Long.MAX_VALUE;
    }
    try {
      long kilobytes = 0;
      for (String line : Files.readAllLines(Path.of("/proc/meminfo"))) {
        if (line.startsWith("MemFree:") || line.startsWith("Buffers:")) {
          kilobytes += Long.parseLong(line.replaceAll("[^0-9]", ""));
        }
      }
      return kilobytes / 4;
    } catch (IOException e) {
      return Long.MAX_VALUE; // unknown: activate no defense
    }
  }

  /**
   * Reads and clears the flag {@code lports_crowded}. The BPF programs set it when a free local
   * port had no free slot in the port table.
   */
  public boolean pollPortTableFull() {
    boolean full = config.get(JAVA_INT, Layout.Config.LPORTS_CROWDED) != 0;
    if (full) {
      config.set(JAVA_INT, Layout.Config.LPORTS_CROWDED, 0);
    }
    return full;
  }
}
