package dev.sluice.plane.xdp.options;

import dev.sluice.plane.xdp.layout.Layout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * How a plane is made.
 *
 * @param instance what tells this plane from others in the same network namespace; letters and
 *     digits
 * @param mode which hook to take
 * @param interfaces names; empty: every suitable one, also those that appear later
 * @param connections how many find room in the main connection table, at 32 bytes each and as many
 *     for IPv6; rounded to a power of two
 * @param embryonic entries for connections that have only shown a SYN; rounded likewise
 * @param services the most services, removed ones with connections included
 * @param reals the most real servers of all services together
 * @param poolPicks room for the schedulers' sequences of all services
 * @param ringPicks the longest sequence of one service; beyond it the programs look at each server
 * @param compatibility what to do as the kernel does it
 * @param fullNat with room for the ports of {@code lb_kind FNAT}, at 96 bytes a connection
 * @param ipv6 with room for the addresses of IPv6 clients
 */
public record Options(
    String instance,
    XdpMode mode,
    List<String> interfaces,
    int connections,
    int embryonic,
    int services,
    int reals,
    int poolPicks,
    int ringPicks,
    Compatibility compatibility,
    boolean fullNat,
    boolean ipv6) {
  /** So many services have a number in the keys of connections. */
  public static final int MOST_SERVICES = Layout.MAX_SERVICES - 1;

  /** So many real servers have a number in a connection's entry. */
  public static final int MOST_REALS = Layout.REAL_MASK;

  public Options {
    interfaces = List.copyOf(interfaces);
    if (!instance.matches("[A-Za-z0-9]+")) {
      throw new IllegalArgumentException("instance: " + instance);
    }
    connections = power(connections);
    embryonic = power(embryonic);
    if (services < 1 || services > MOST_SERVICES) {
      throw new IllegalArgumentException(
          "a plane has 1 to " + MOST_SERVICES + " services, not " + services);
    }
    if (reals < 1 || reals > MOST_REALS) {
      throw new IllegalArgumentException(
          "a plane has 1 to " + MOST_REALS + " real servers, not " + reals);
    }
  }

  /** With IPv6, and without full NAT. */
  public Options(
      String instance,
      XdpMode mode,
      List<String> interfaces,
      int connections,
      int embryonic,
      int services,
      int reals,
      int poolPicks,
      int ringPicks,
      Compatibility compatibility) {
    this(
        instance,
        mode,
        interfaces,
        connections,
        embryonic,
        services,
        reals,
        poolPicks,
        ringPicks,
        compatibility,
        /* fullNat= */ false,
        /* ipv6= */ true);
  }

  /** With room for full NAT, or without. */
  public Options withFullNat(boolean wanted) {
    return new Options(
        instance,
        mode,
        interfaces,
        connections,
        embryonic,
        services,
        reals,
        poolPicks,
        ringPicks,
        compatibility,
        wanted,
        ipv6);
  }

  /** With room for IPv6 clients, or without. */
  public Options withIpv6(boolean wanted) {
    return new Options(
        instance,
        mode,
        interfaces,
        connections,
        embryonic,
        services,
        reals,
        poolPicks,
        ringPicks,
        compatibility,
        fullNat,
        wanted);
  }

  /** A table has a power of two of entries: the next one below. */
  static int power(int entries) {
    int most = 1 << 28;
    return Math.max(64, Integer.highestOneBit(Math.min(entries, most)));
  }

  /** A million connections, a quarter as many opening; 80 MB of kernel memory. */
  public static Options of(Path runtimeDir, XdpMode mode, List<String> interfaces) {
    return new Options(
        instanceOf(runtimeDir),
        mode,
        interfaces,
        1 << 20,
        1 << 18,
        4096,
        16384,
        1 << 20,
        16384,
        Compatibility.SLUICE);
  }

  /** With other sizes of the connection tables. */
  public Options withTables(int mainEntries, int embryonicEntries) {
    return new Options(
        instance,
        mode,
        interfaces,
        mainEntries,
        embryonicEntries,
        services,
        reals,
        poolPicks,
        ringPicks,
        compatibility,
        fullNat,
        ipv6);
  }

  /** With other limits of the tables of services and servers. */
  public Options withLimits(int mostServices, int mostReals, int pool, int ring) {
    return new Options(
        instance,
        mode,
        interfaces,
        connections,
        embryonic,
        mostServices,
        mostReals,
        pool,
        ring,
        compatibility,
        fullNat,
        ipv6);
  }

  /** The options with these differences from the kernel's IPVS. */
  public Options withCompatibility(Compatibility other) {
    return new Options(
        instance,
        mode,
        interfaces,
        connections,
        embryonic,
        services,
        reals,
        poolPicks,
        ringPicks,
        other,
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
