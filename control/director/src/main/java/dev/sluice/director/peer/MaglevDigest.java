package dev.sluice.director.peer;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary.MaglevSummary;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A digest of everything that determines which server {@code maglev} chooses for a client of one
 * service. Directors exchange these digests to detect that their tables differ, and {@link
 * #difference} explains how. The hash functions are part of the sync protocol, and must not change.
 *
 * <p>The digest of a set of servers is the sum of their hashes. The order therefore does not
 * matter, and if two sets differ by one server, the difference of their digests is that server's
 * hash, which identifies it.
 *
 * @param summary the digests in the form that is sent to the peers
 * @param servers all servers of the service that are known here, healthy or not
 */
public record MaglevDigest(VirtualServer.Key key, MaglevSummary summary, List<RealKey> servers) {
  /**
   * Computes the digest of a service in the data plane's table.
   *
   * @param configured the service's configured servers, healthy or not
   * @param checked whether the service's checks run on this director
   */
  public static MaglevDigest of(
      ServiceTable.Service service,
      List<Real> configured,
      boolean checked,
      MaglevSyncExemption exemption) {
    List<Real> activeServers = service.reals().stream().filter(real -> real.weight() > 0).toList();
    long byPort = service.scheduling().port() ? 1 : 0;
    return new MaglevDigest(
        service.key(),
        new MaglevSummary(
            service.key().toString(),
            weightedDigest(activeServers) + byPort,
            weightedDigest(configured) + byPort,
            activeServers.stream().mapToLong(real -> hash(real.key())).sum(),
            activeServers.size(),
            checked,
            checked && exemption.qualifies(service)),
        Stream.concat(service.reals().stream(), configured.stream()).map(Real::key).toList());
  }

  /** Returns a number that is equal on directors that choose the same server for every client. */
  public static long selectionDigest(ServiceTable.Service service) {
    return of(service, List.of(), true, MaglevSyncExemption.NONE).summary.tableDigest();
  }

  /**
   * Returns a digest of servers and their weights. The weights are divided by their greatest common
   * divisor, because only their proportions matter.
   */
  private static long weightedDigest(List<Real> reals) {
    int divisor =
        reals.stream()
            .map(real -> BigInteger.valueOf(real.weight()))
            .reduce(BigInteger.ZERO, BigInteger::gcd)
            .max(BigInteger.ONE)
            .intValue();
    return reals.stream().mapToLong(real -> mix(hash(real.key()) + real.weight() / divisor)).sum();
  }

  private static long hash(RealKey server) {
    long hash = mix(server.port() + 1L);
    for (byte octet : server.address().getAddress()) {
      hash = mix(hash + (octet & 0xff));
    }
    return hash;
  }

  /** The finalizer of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014). */
  private static long mix(long value) {
    long z = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
    z = (z ^ z >>> 27) * 0x94d049bb133111ebL;
    return z ^ z >>> 31;
  }

  /**
   * Returns why a peer sends some clients to another server, with a remedy, or null if the tables
   * agree. If the checks do not run on both directors, only the configured servers are compared.
   *
   * @param peerTable the peer's digests, or null if the peer has no such service with {@code
   *     maglev}
   */
  @Nullable Diagnosis difference(@Nullable MaglevSummary peerTable, ServiceNameLookup names) {
    String filesRemedy =
        "compare the configuration files of both directors, and the changes that 'sluice status' lists";
    String realsRemedy = "compare 'sluice get servers' on both directors";
    if (peerTable == null) {
      return new Diagnosis("it has no such service with lb_algo maglev", filesRemedy);
    }
    boolean comparable = summary.checked() && peerTable.checked();
    if (comparable
        ? summary.tableDigest() == peerTable.tableDigest()
        : summary.configuredDigest() == peerTable.configuredDigest()) {
      return null;
    }
    if (summary.configuredDigest() != peerTable.configuredDigest()) {
      return new Diagnosis("it is configured with other servers, weights or flags", filesRemedy);
    }
    if (summary.liveDigest() == peerTable.liveDigest()) {
      return new Diagnosis(
          "the same servers have other weights there, by a check or slow_start", realsRemedy);
    }
    for (RealKey server : servers) {
      long hashDifference = summary.liveDigest() - peerTable.liveDigest();
      if (hashDifference == hash(server) || hashDifference == -hash(server)) {
        boolean onlyHere = hashDifference == hash(server);
        return new Diagnosis(
            names.label(key, server)
                + " gets clients "
                + (onlyHere ? "here and not there" : "there and not here"),
            (onlyHere ? "on that director, run" : "run") + " 'sluice why server " + server + "'");
      }
    }
    return new Diagnosis(
        "different servers get clients: %d here, %d there"
            .formatted(summary.liveCount(), peerTable.liveCount()),
        realsRemedy);
  }
}
