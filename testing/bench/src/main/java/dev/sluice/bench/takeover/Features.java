package dev.sluice.bench.takeover;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The feature combination of one service in the pairwise test, with one value for each feature.
 * Testing all combinations would take too long, so {@link #coveringAllPairs} picks a small set in
 * which every supported pair of values occurs at least once.
 */
record Features(
    Method method,
    Family family,
    Protocol protocol,
    Scheduler scheduler,
    Persistence persistence,
    SynProxy synProxy,
    ProxyProtocol proxyProtocol,
    ServiceKind kind,
    Limit limit,
    Placement placement) {

  /** The forwarding method, with the network on which it reaches the servers. */
  enum Method {
    DR("DR", false),
    TUNNEL("TUN", false),
    NAT("NAT", true),
    FULL_NAT("FNAT", true),
    /** On the VIPs' network, where the servers also have the VIPs of direct routing. */
    FULL_NAT_BESIDE_DR("FNAT", false);

    final String keyword;
    final boolean usesBackNetwork;

    Method(String keyword, boolean usesBackNetwork) {
      this.keyword = keyword;
      this.usesBackNetwork = usesBackNetwork;
    }

    boolean isFullNat() {
      return keyword.equals("FNAT");
    }

    /** Whether the servers have the VIP, and answer without the director. */
    boolean isDirect() {
      return this == DR || this == TUNNEL;
    }
  }

  enum Protocol {
    TCP,
    UDP
  }

  enum Scheduler {
    WLC,
    SED,
    RR,
    WRR,
    TWOS,
    SH,
    MH,
    MAGLEV
  }

  enum Persistence {
    NOT_PERSISTENT,
    PERSISTENT
  }

  enum SynProxy {
    NO_SYN_PROXY,
    SYN_PROXY
  }

  enum ProxyProtocol {
    NO_PROXY_HEADER,
    PROXY_V1,
    PROXY_V2
  }

  enum ServiceKind {
    FIREWALL_MARK,
    FTP,
    ALL_PORTS,
    ONE_PORT
  }

  enum Limit {
    NO_LIMIT,
    SERVICE_RATE_LIMIT,
    CLIENT_RATE_LIMIT,
    SERVER_THRESHOLD
  }

  enum Placement {
    SERVERS_APART,
    SERVERS_ON_DIRECTORS
  }

  /** Two values of different features. */
  record ValuePair(Enum<?> first, Enum<?> second) {}

  /** Whether the manual supports this combination on directors with addresses of this family. */
  boolean isSupported(Family directors) {
    boolean tcp = protocol == Protocol.TCP;
    boolean apart = placement == Placement.SERVERS_APART;
    boolean needsPersistence = kind == ServiceKind.FTP || kind == ServiceKind.ALL_PORTS;
    return (synProxy == SynProxy.NO_SYN_PROXY || (tcp && apart && !method.isDirect()))
        && (proxyProtocol == ProxyProtocol.NO_PROXY_HEADER || method.isFullNat())
        && (proxyProtocol != ProxyProtocol.PROXY_V1 || tcp)
        && (kind != ServiceKind.FTP || tcp)
        && (persistence == Persistence.PERSISTENT || !needsPersistence)
        && (apart
            || (method == Method.DR && family == directors && kind != ServiceKind.FIREWALL_MARK));
  }

  List<Enum<?>> values() {
    return List.of(
        method,
        family,
        protocol,
        scheduler,
        persistence,
        synProxy,
        proxyProtocol,
        kind,
        limit,
        placement);
  }

  List<ValuePair> pairs() {
    List<Enum<?>> values = values();
    List<ValuePair> pairs = new ArrayList<>();
    for (int i = 0; i < values.size(); i++) {
      for (int j = i + 1; j < values.size(); j++) {
        pairs.add(new ValuePair(values.get(i), values.get(j)));
      }
    }
    return pairs;
  }

  /** All supported combinations. */
  static List<Features> all(Family directors) {
    List<Features> all = new ArrayList<>();
    for (int index = 0; ; index++) {
      var digits = new Digits(index);
      var features =
          new Features(
              digits.next(Method.values()),
              digits.next(Family.values()),
              digits.next(Protocol.values()),
              digits.next(Scheduler.values()),
              digits.next(Persistence.values()),
              digits.next(SynProxy.values()),
              digits.next(ProxyProtocol.values()),
              digits.next(ServiceKind.values()),
              digits.next(Limit.values()),
              digits.next(Placement.values()));
      if (digits.rest > 0) {
        return all;
      }
      if (features.isSupported(directors)) {
        all.add(features);
      }
    }
  }

  /** Reads a number digit by digit, each with the base of one feature. */
  private static final class Digits {
    int rest;

    Digits(int number) {
      rest = number;
    }

    <T> T next(T[] values) {
      T value = values[rest % values.length];
      rest /= values.length;
      return value;
    }
  }

  /**
   * A few combinations that together have each supported pair of values. Each step takes the
   * combination that adds the most pairs, and the seed decides between equal ones.
   */
  static List<Features> coveringAllPairs(long seed, Family directors) {
    record Candidate(Features features, List<ValuePair> newPairs) {}
    List<Features> shuffled = all(directors);
    Collections.shuffle(shuffled, new Random(seed));
    List<Candidate> candidates =
        shuffled.stream().map(features -> new Candidate(features, features.pairs())).toList();
    List<Features> chosen = new ArrayList<>();
    while (true) {
      Candidate best =
          Collections.max(candidates, Comparator.comparingInt(each -> each.newPairs().size()));
      if (best.newPairs().isEmpty()) {
        return chosen;
      }
      chosen.add(best.features());
      Set<ValuePair> covered = new HashSet<>(best.newPairs());
      candidates.forEach(each -> each.newPairs().removeIf(covered::contains));
    }
  }

  /** The values in lower case, without those that only say that a feature is off. */
  @Override
  public String toString() {
    return values().stream()
        .map(Selection::optionName)
        .filter(name -> Stream.of("no-", "not-").noneMatch(name::startsWith))
        .collect(Collectors.joining(" "));
  }
}
