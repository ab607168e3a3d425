package dev.sluice.plane.xdp.options;

/**
 * Says which of IPVS's three defenses against denial of service (docs/development/ipvs.md#defences)
 * are active. {@code PlaneSettings} evaluates the state again once a second while a defense depends
 * on free memory.
 *
 * <p>Each defense has a mode. Mode 0 is always off, and mode 3 is always on. Modes 1 and 2 are
 * automatic: mode 1 (off) changes to mode 2 (on) when free memory falls below a threshold, and
 * changes back when enough memory is free again.
 *
 * @param settings the settings after the automatic changes between modes 1 and 2
 * @param dropsEntries whether {@code drop_entry} is active
 * @param dropRate one in this many new connections is dropped, or none if the value is 0
 * @param secureTcp whether {@code secure_tcp} is active
 */
public record DosDefenseState(
    Settings settings, boolean dropsEntries, int dropRate, boolean secureTcp) {

  /**
   * The configured modes and parameters of the defenses.
   *
   * @param dropEntry the mode of {@code drop_entry}, which deletes old half-open and idle
   *     connection entries
   * @param dropPacket the mode of {@code drop_packet}, which drops a fraction of the new
   *     connections
   * @param secureTcp the mode of {@code secure_tcp}, which switches to a stricter table of TCP
   *     state transitions
   * @param dropRate the sysctl {@code am_droprate}: in mode 3, {@code drop_packet} drops one in
   *     this many new connections
   * @param threshold the sysctl {@code amemthresh}: the number of free memory pages below which the
   *     automatic modes turn on
   */
  public record Settings(
      int dropEntry, int dropPacket, int secureTcp, int dropRate, int threshold) {
    /** The kernel's defaults, in which all defenses are off. */
    public static final Settings OFF = new Settings(0, 0, 0, 10, 1024);

    public Settings {
      validateMode("drop_entry", dropEntry);
      validateMode("drop_packet", dropPacket);
      validateMode("secure_tcp", secureTcp);
      if (dropRate < 1 || threshold < 0) {
        throw new IllegalArgumentException("am_droprate is 1 or more, amemthresh 0 or more");
      }
    }

    private static void validateMode(String name, int mode) {
      if (mode < 0 || mode > 3) {
        throw new IllegalArgumentException(name + " is 0 to 3, not " + mode);
      }
    }

    /** Returns a copy with the given mode for {@code drop_entry}. */
    public Settings dropEntry(int mode) {
      return new Settings(mode, dropPacket, secureTcp, dropRate, threshold);
    }

    /** Returns a copy with the given mode for {@code drop_packet}. */
    public Settings dropPacket(int mode) {
      return new Settings(dropEntry, mode, secureTcp, dropRate, threshold);
    }

    /** Returns a copy with the given mode for {@code secure_tcp}. */
    public Settings secureTcp(int mode) {
      return new Settings(dropEntry, dropPacket, mode, dropRate, threshold);
    }

    /** Returns a copy with the given value for {@code am_droprate}. */
    public Settings dropRate(int rate) {
      return new Settings(dropEntry, dropPacket, secureTcp, rate, threshold);
    }

    /** Returns a copy with the given value for {@code amemthresh}. */
    public Settings threshold(int pages) {
      return new Settings(dropEntry, dropPacket, secureTcp, dropRate, pages);
    }

    /** Returns whether any defense is in mode 1 or 2, and therefore depends on free memory. */
    public boolean isAutomatic() {
      return isAutomatic(dropEntry) || isAutomatic(dropPacket) || isAutomatic(secureTcp);
    }

    private static boolean isAutomatic(int mode) {
      return mode == 1 || mode == 2;
    }
  }

  /**
   * Evaluates the defenses for the given amount of available memory.
   *
   * @param availablePages the number of memory pages that are free or used as buffers
   */
  public static DosDefenseState of(Settings current, long availablePages) {
    boolean lowMemory = availablePages < current.threshold();
    Settings next =
        current
            .dropEntry(nextMode(current.dropEntry(), lowMemory))
            .dropPacket(nextMode(current.dropPacket(), lowMemory))
            .secureTcp(nextMode(current.secureTcp(), lowMemory));
    int rate =
        switch (next.dropPacket()) {
          case 2 -> (int) (current.threshold() / Math.max(1, current.threshold() - availablePages));
          case 3 -> current.dropRate();
          default -> 0;
        };
    return new DosDefenseState(next, next.dropEntry() >= 2, rate, next.secureTcp() >= 2);
  }

  private static int nextMode(int mode, boolean lowMemory) {
    return mode == 1 || mode == 2 ? (lowMemory ? 2 : 1) : mode;
  }
}
