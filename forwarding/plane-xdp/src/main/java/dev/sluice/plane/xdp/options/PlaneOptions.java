package dev.sluice.plane.xdp.options;

import dev.sluice.plane.xdp.layout.Layout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * The parameters with which an eBPF data plane is created: its identity, where it attaches, and the
 * sizes of its BPF maps. The sizes are fixed for the plane's lifetime, so a plane that gets too
 * small has to be replaced by a larger one.
 *
 * @param instance an ID of letters and digits that distinguishes this plane from others in the same
 *     network namespace
 * @param mode the kernel hook to attach to
 * @param interfaces the names of the interfaces to attach to; if empty, every suitable interface,
 *     including those that appear later
 * @param connectionCapacity the number of connections that the main connection table can hold,
 *     rounded down to a power of two. Each takes 32 bytes, and another 32 bytes with IPv6
 * @param halfOpenCapacity the number of entries for connections that have only sent a SYN, rounded
 *     down to a power of two
 * @param maxServices the maximum number of services, including removed services that still have
 *     connections
 * @param maxReals the maximum number of real servers of all services together
 * @param schedulePoolSlots the number of slots in the memory pool that holds the schedules of all
 *     services
 * @param maxSequenceLength the maximum length of one service's precomputed round-robin sequence; if
 *     the sequence would be longer, the BPF programs step through the list of servers themselves
 * @param compatibility the aspects in which the plane follows the kernel's IPVS
 * @param fullNat whether to allocate the tables for the local ports of {@code lb_kind FNAT}, which
 *     take 96 bytes per connection
 * @param ipv6 whether to allocate the tables for the addresses of IPv6 clients
 */
public record PlaneOptions(
    String instance,
    XdpMode mode,
    List<String> interfaces,
    int connectionCapacity,
    int halfOpenCapacity,
    int maxServices,
    int maxReals,
    int schedulePoolSlots,
    int maxSequenceLength,
    IpvsCompatibility compatibility,
    boolean fullNat,
    boolean ipv6) {
  /**
   * The upper limit for services, given by the bits that a connection's key has for the service
   * index.
   */
  public static final int MAX_SERVICES = Layout.MAX_SERVICES - 1;

  /**
   * The upper limit for real servers, given by the bits that a connection entry has for the server
   * index.
   */
  public static final int MAX_REALS = Layout.REAL_MASK;

  public PlaneOptions {
    interfaces = List.copyOf(interfaces);
    if (!instance.matches("[A-Za-z0-9]+")) {
      throw new IllegalArgumentException("instance: " + instance);
    }
    connectionCapacity = roundDownToPowerOfTwo(connectionCapacity);
    halfOpenCapacity = roundDownToPowerOfTwo(halfOpenCapacity);
    if (maxServices < 1 || maxServices > MAX_SERVICES) {
      throw new IllegalArgumentException(
          "a plane has 1 to " + MAX_SERVICES + " services, not " + maxServices);
    }
    if (maxReals < 1 || maxReals > MAX_REALS) {
      throw new IllegalArgumentException(
          "a plane has 1 to " + MAX_REALS + " real servers, not " + maxReals);
    }
  }

  /** Creates options with the tables for IPv6, and without those for full NAT. */
  public PlaneOptions(
      String instance,
      XdpMode mode,
      List<String> interfaces,
      int connectionCapacity,
      int halfOpenCapacity,
      int maxServices,
      int maxReals,
      int schedulePoolSlots,
      int maxSequenceLength,
      IpvsCompatibility compatibility) {
    this(
        instance,
        mode,
        interfaces,
        connectionCapacity,
        halfOpenCapacity,
        maxServices,
        maxReals,
        schedulePoolSlots,
        maxSequenceLength,
        compatibility,
        /* fullNat= */ false,
        /* ipv6= */ true);
  }

  /** Returns a copy with or without the tables for full NAT. */
  public PlaneOptions withFullNat(boolean enabled) {
    return new PlaneOptions(
        instance,
        mode,
        interfaces,
        connectionCapacity,
        halfOpenCapacity,
        maxServices,
        maxReals,
        schedulePoolSlots,
        maxSequenceLength,
        compatibility,
        enabled,
        ipv6);
  }

  /** Returns a copy with or without the tables for IPv6 clients. */
  public PlaneOptions withIpv6(boolean enabled) {
    return new PlaneOptions(
        instance,
        mode,
        interfaces,
        connectionCapacity,
        halfOpenCapacity,
        maxServices,
        maxReals,
        schedulePoolSlots,
        maxSequenceLength,
        compatibility,
        fullNat,
        enabled);
  }

  /** Rounds a table size down to a power of two between 64 and 2^28. */
  static int roundDownToPowerOfTwo(int entries) {
    int maxEntries = 1 << 28;
    return Math.max(64, Integer.highestOneBit(Math.min(entries, maxEntries)));
  }

  /**
   * Returns the default options: a million connections and a quarter as many half-open ones, which
   * take 80 MB of kernel memory. The instance ID is a hash of the runtime directory.
   */
  public static PlaneOptions of(Path runtimeDir, XdpMode mode, List<String> interfaces) {
    return new PlaneOptions(
        instanceOf(runtimeDir),
        mode,
        interfaces,
        1 << 20,
        1 << 18,
        4096,
        16384,
        1 << 20,
        16384,
        IpvsCompatibility.SLUICE);
  }

  /** Returns a copy with the given sizes of the main and the half-open connection table. */
  public PlaneOptions withTables(int mainEntries, int halfOpenEntries) {
    return new PlaneOptions(
        instance,
        mode,
        interfaces,
        mainEntries,
        halfOpenEntries,
        maxServices,
        maxReals,
        schedulePoolSlots,
        maxSequenceLength,
        compatibility,
        fullNat,
        ipv6);
  }

  /** Returns a copy with the given limits for services, real servers and schedules. */
  public PlaneOptions withLimits(
      int newMaxServices, int newMaxReals, int newPoolSlots, int newMaxSequenceLength) {
    return new PlaneOptions(
        instance,
        mode,
        interfaces,
        connectionCapacity,
        halfOpenCapacity,
        newMaxServices,
        newMaxReals,
        newPoolSlots,
        newMaxSequenceLength,
        compatibility,
        fullNat,
        ipv6);
  }

  /** Returns a copy with the given IPVS compatibility settings. */
  public PlaneOptions withCompatibility(IpvsCompatibility newCompatibility) {
    return new PlaneOptions(
        instance,
        mode,
        interfaces,
        connectionCapacity,
        halfOpenCapacity,
        maxServices,
        maxReals,
        schedulePoolSlots,
        maxSequenceLength,
        newCompatibility,
        fullNat,
        ipv6);
  }

  private static String instanceOf(Path runtimeDir) {
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256")
              .digest(
                  runtimeDir
                      .toAbsolutePath()
                      .normalize()
                      .toString()
                      .getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(hash, 0, 6);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }
}
