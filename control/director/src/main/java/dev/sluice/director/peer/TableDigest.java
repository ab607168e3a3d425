package dev.sluice.director.peer;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary.Table;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that {@code maglev}'s choice for a service depends on, in a few numbers, and what it means if
 * another director has others. Pure. The numbers are part of the protocol.
 *
 * <p>A digest of servers is the sum of their hashes. So order does not count, and if two sets
 * differ by one server, the difference of their digests names it.
 *
 * @param servers all that are known here, alive or not
 */
public record TableDigest(VirtualServer.Key key, Table told, List<RealKey> servers) {
  /**
   * Of a service as the plane has it.
   *
   * @param configured its servers, alive or not
   * @param checked whether its checks run here
   */
  public static TableDigest of(
      ServiceTable.Service service,
      List<Real> configured,
      boolean checked,
      SufficientTables sufficient) {
    List<Real> living = service.reals().stream().filter(real -> real.weight() > 0).toList();
    long byPort = service.scheduling().port() ? 1 : 0;
    return new TableDigest(
        service.key(),
        new Table(
            service.key().toString(),
            weighted(living) + byPort,
            weighted(configured) + byPort,
            living.stream().mapToLong(real -> hash(real.key())).sum(),
            living.size(),
            checked,
            checked && sufficient.include(service)),
        Stream.concat(service.reals().stream(), configured.stream()).map(Real::key).toList());
  }

  /** The number that is equal where directors choose alike. */
  public static long ofChoice(ServiceTable.Service service) {
    return of(service, List.of(), true, SufficientTables.NONE).told.table();
  }

  /** Only the proportions of weights count. */
  private static long weighted(List<Real> reals) {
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
    for (byte part : server.address().getAddress()) {
      hash = mix(hash + (part & 0xff));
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
   * Why the other director gives some clients another server, with the remedy; null: it does not.
   *
   * @param theirs null: it has no such service with maglev
   */
  @Nullable Diagnosis difference(@Nullable Table theirs, NameLookup names) {
    String files =
        "compare the configuration files of both directors, and the changes that 'sluice status' lists";
    String reals = "compare 'sluice get reals' on both directors";
    if (theirs == null) {
      return new Diagnosis("it has no such service with lb_algo maglev", files);
    }
    boolean comparable = told.checked() && theirs.checked();
    if (comparable ? told.table() == theirs.table() : told.configured() == theirs.configured()) {
      return null;
    }
    if (told.configured() != theirs.configured()) {
      return new Diagnosis("it is configured with other servers, weights or flags", files);
    }
    if (told.living() == theirs.living()) {
      return new Diagnosis(
          "the same servers have other weights there, by a check or slow_start", reals);
    }
    for (RealKey server : servers) {
      long surplus = told.living() - theirs.living();
      if (surplus == hash(server) || surplus == -hash(server)) {
        boolean here = surplus == hash(server);
        return new Diagnosis(
            names.label(key, server)
                + " gets clients "
                + (here ? "here and not there" : "there and not here"),
            (here ? "on that director, run" : "run") + " 'sluice why real " + server + "'");
      }
    }
    return new Diagnosis(
        "different servers get clients: %d here, %d there".formatted(told.count(), theirs.count()),
        reals);
  }
}
