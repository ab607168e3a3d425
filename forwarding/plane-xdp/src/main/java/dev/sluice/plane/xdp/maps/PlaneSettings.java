package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.options.Defence;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;

/** The settings of a running plane, as the programs read them: knobs, timeouts and defences. */
public final class PlaneSettings {
  private final MemorySegment config;
  private final int jiffiesPerSecond;
  private final int[] timeouts = new int[Layout.STATE_MASK + 1];
  private volatile ServiceTable.Timeouts planeTimeouts = ServiceTable.Timeouts.IPVS;
  private IpvsSysctls knobs = IpvsSysctls.IPVS;
  private Defence defence = new Defence(Defence.Settings.OFF, false, 0, false);

  public PlaneSettings(MemorySegment config, int jiffiesPerSecond, IpvsSysctls first) {
    this.config = config;
    this.jiffiesPerSecond = jiffiesPerSecond;
    writeTimes();
    set(first);
    awaitConnections(false); // a daemon may have been killed while it waited
    virtualMacOverdueAt(0, false);
    endMigration();
  }

  /**
   * Ends the wait for the connections of a migration that has failed, or whose daemon was killed.
   */
  public void endMigration() {
    SharedMemory.changeBits(config, Layout.Config.KNOBS, Layout.KNOB_MIGRATING, 0);
  }

  public IpvsSysctls knobs() {
    return knobs;
  }

  /** They apply from the next packet on. */
  public void set(IpvsSysctls next) {
    knobs = next;
    defence = Defence.of(next.defence(), availablePages(next.defence()));
    config.set(JAVA_INT, Layout.Config.CONN_REUSE_MODE, next.connReuseMode());
    config.set(JAVA_INT, Layout.Config.LBLC_EXPIRATION, jiffies(next.lblcExpirationSeconds()));
    config.set(JAVA_INT, Layout.Config.LBLCR_EXPIRATION, jiffies(next.lblcrExpirationSeconds()));
    writeDefence();
  }

  private int jiffies(int seconds) {
    return (int) Math.min(Integer.MAX_VALUE, (long) seconds * jiffiesPerSecond);
  }

  public ServiceTable.Timeouts timeouts() {
    return planeTimeouts;
  }

  /** A field that is 0 stays as it is. */
  public void timeouts(ServiceTable.Timeouts wanted) {
    planeTimeouts = wanted.or(planeTimeouts);
    writeTimes();
  }

  /** How long entries live, in jiffies, by the number of their state. */
  public int[] timeoutsByState() {
    return timeouts;
  }

  private void writeTimes() {
    for (ConnectionState state : ConnectionState.values()) {
      timeouts[state.number()] = state.timeoutSeconds(planeTimeouts) * jiffiesPerSecond;
    }
    for (int i = 0; i < timeouts.length; i++) {
      config.set(JAVA_INT, Layout.Config.TIMEOUT + i * 4L, timeouts[i]);
    }
    config.set(JAVA_INT, Layout.Config.HALF_SECOND, Math.max(1, jiffiesPerSecond / 2));
  }

  /** Any thread, without a lock: the programs' knob is the only copy. */
  public void awaitConnections(boolean awaited) {
    try {
      SharedMemory.changeBits(
          config,
          Layout.Config.KNOBS,
          Layout.KNOB_AWAITING_SYNC,
          awaited ? Layout.KNOB_AWAITING_SYNC : 0);
    } catch (IllegalStateException _) {
      // The plane was closed, and its tables are no longer mapped.
    }
  }

  /** Whether the programs drop the segments that the host would reset. */
  public boolean awaitsConnections() {
    long from = config.get(JAVA_LONG, Layout.Config.AWAIT_SYNC_FROM);
    return (config.get(JAVA_INT, Layout.Config.KNOBS) & Layout.KNOB_AWAITING_SYNC) != 0
        || (from != 0 && System.nanoTime() >= from);
  }

  /** Any thread, as above. */
  public void virtualMacOverdueAt(long nanos, boolean holdResets) {
    try {
      config.set(
          JAVA_LONG,
          Layout.Config.AWAIT_SYNC_FROM,
          holdResets || nanos == 0 ? nanos : nanos | Layout.AWAIT_SYNC_NO_HOLD);
    } catch (IllegalStateException _) {
      // The plane was closed.
    }
  }

  private void writeDefence() {
    int secure = defence.secureTcp() ? Layout.KNOB_SECURE_TCP : 0;
    int flags = knobs.flags() | secure;
    int others =
        Layout.KNOB_AWAITING_SYNC
            | Layout.KNOB_MIGRATING
            | Layout.KNOB_SYNC_ENABLED
            | Layout.KNOB_SYNC_RECORDS;
    SharedMemory.changeBits(config, Layout.Config.KNOBS, ~others, flags);
    config.set(JAVA_INT, Layout.Config.DROP_RATE, defence.dropRate());
  }

  /**
   * Looks at the memory that is left, once a second.
   *
   * @return whether old entries are to go
   */
  public boolean defend() {
    if (knobs.defence().automatic()) {
      defence = Defence.of(defence.settings(), availablePages(knobs.defence()));
      writeDefence();
    }
    return defence.dropsEntries();
  }

  /** Only asked for where it matters. */
  private static long availablePages(Defence.Settings settings) {
    if (!settings.automatic()) {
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
      return Long.MAX_VALUE; // without an answer nothing is defended against
    }
  }

  /** Reads and clears {@code ports_crowded}. */
  public boolean pollPortsCrowded() {
    boolean crowded = config.get(JAVA_INT, Layout.Config.LPORTS_CROWDED) != 0;
    if (crowded) {
      config.set(JAVA_INT, Layout.Config.LPORTS_CROWDED, 0);
    }
    return crowded;
  }
}
