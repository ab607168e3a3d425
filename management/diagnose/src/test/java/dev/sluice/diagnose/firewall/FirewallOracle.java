package dev.sluice.diagnose.firewall;

import static dev.sluice.diagnose.firewall.Probe.ACK;
import static dev.sluice.diagnose.firewall.Probe.FIN;
import static dev.sluice.diagnose.firewall.Probe.PSH;
import static dev.sluice.diagnose.firewall.Probe.RST;
import static dev.sluice.diagnose.firewall.Probe.SYN;

import dev.sluice.diagnose.firewall.ProbedService.Host;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds out with packets what the loaded rules do to a service. It does not use the evaluator. */
final class FirewallOracle {
  private static final List<Host> CLIENTS =
      List.of(Host.REMOTE, Host.STRANGER, Host.NEIGHBOR, Host.INSIDER, Host.SERVER);

  /** The ports that rules name. A client may have any of them. */
  private static final List<Integer> NAMED_PORTS = List.of(22, 23, 80, 81, 442, 443, 8080);

  /** The TCP flags of a connection. The client and the server take turns. */
  private static final int[] CONNECTION = {
    SYN, SYN | ACK, ACK, PSH | ACK, PSH | ACK, FIN | ACK, FIN | ACK, ACK, RST | ACK, RST | ACK
  };

  private static final int DATAGRAMS = 4;
  private static final Pattern STATEFUL =
      Pattern.compile("\\bct |conntrack|connmark|CONNMARK|-m state|type nat|\\*nat");
  private static final Pattern NOTRACK = Pattern.compile("(?i)notrack");

  private final ProbedDirector director;
  private final ProbedService service;
  private final boolean reusesPorts;

  /**
   * Whether rules use conntrack, although it sees only half of a connection. It then takes the
   * later packets for invalid or new ones, and what the rules do to those is no dependence.
   */
  private final boolean halfTracked;

  private int newPort;
  private int serial;
  private boolean servedAll = true;

  /** What has become of a connection, and at which packet. */
  private record Outcome(Fate fate, String packet) {}

  private enum Fate {
    SERVED,
    DROPPED,
    CHANGED,
    TAKEN_FOR_INVALID
  }

  /**
   * Prepares the probes.
   *
   * @param reusesPorts whether a client may have a port that it had with earlier rule sets
   */
  FirewallOracle(ProbedDirector director, RuleSet set, boolean reusesPorts) {
    this.director = director;
    service = set.service();
    this.reusesPorts = reusesPorts;
    // A set uses at most three new ports: two for the service, and one for the control.
    newPort = 10_000 + 3 * Math.floorMod(set.seed(), 16_000);
    halfTracked =
        STATEFUL.matcher(set.text()).find()
            && (!service.nat() || !service.tracked() || NOTRACK.matcher(set.text()).find());
  }

  /** Returns how the rules affect the service, or nothing if all packets arrive unchanged. */
  Optional<String> harm(Duration patience) {
    return firstOutcome(service, List.of(Fate.DROPPED, Fate.CHANGED), patience).or(this::steering);
  }

  /** Returns whether all connections so far were served, without any exception. */
  boolean hasServedAll() {
    return servedAll;
  }

  /**
   * Returns whether the rules are a default denial, which changes no packet, serves no client, and
   * does the same to a service that no rule names.
   */
  boolean isDefaultDenial() {
    return firstOutcome(service, List.of(Fate.SERVED, Fate.CHANGED), Duration.ZERO)
        .or(() -> firstOutcome(service.asControl(), List.of(Fate.SERVED), Duration.ZERO))
        .or(this::steering)
        .isEmpty();
  }

  private Optional<String> firstOutcome(ProbedService to, List<Fate> fates, Duration patience) {
    var ports = new ArrayList<>(List.of(newPort++));
    ports.addAll(reusesPorts ? NAMED_PORTS : List.of());
    director.flushConntrack();
    for (int port : ports) {
      for (Host client : CLIENTS) {
        if (!to.at(client, port).equals(service.server())) {
          Outcome outcome = connect(to, client, port, patience);
          servedAll &= outcome.fate == Fate.SERVED;
          if (fates.contains(outcome.fate)) {
            return Optional.of(outcome.fate + ": " + outcome.packet);
          }
        }
      }
    }
    return Optional.empty();
  }

  private Outcome connect(ProbedService to, Host host, int port, Duration patience) {
    InetSocketAddress client = to.at(host, port);
    int[] next = {1000, 5000};
    for (int step = 0; step < (to.tcp() ? CONNECTION.length : DATAGRAMS); step++) {
      int side = step % 2;
      int flags = CONNECTION[step];
      int seq = next[side];
      int ack = step == 0 ? 0 : next[1 - side];
      next[side] += (flags & PSH) != 0 ? 2 : (flags & (SYN | FIN)) != 0 ? 1 : 0;
      boolean request = side == 0;
      if (!request && !to.nat()) {
        continue; // With direct routing, replies do not pass the director.
      }
      boolean excused = halfTracked && step > 0;
      Duration wait = excused ? Duration.ZERO : patience;
      Probe sent =
          request
              ? probe(client, to.vip(), flags, seq, ack)
              : probe(to.server(), client, flags, seq, ack);
      Probe got =
          director.send(
              service, sent, request ? host : Host.SERVER, request ? Host.SERVER : host, wait);
      Probe expected =
          request ? sent.forwarded(client, to.forwarded()) : sent.forwarded(to.vip(), client);
      if (!expected.equals(got)) {
        Fate fate = excused ? Fate.TAKEN_FOR_INVALID : got == null ? Fate.DROPPED : Fate.CHANGED;
        return new Outcome(fate, "packet %d, %s, arrives as %s".formatted(step, sent, got));
      }
    }
    return new Outcome(Fate.SERVED, client + " at " + to.vip());
  }

  /** Sends packets to other addresses and ports, and names one that reaches the server. */
  private Optional<String> steering() {
    int from = 60_000;
    for (Host address : List.of(Host.VIP, Host.DIRECTOR, Host.GATEWAY, Host.INSIDER)) {
      for (int port : NAMED_PORTS) {
        InetSocketAddress to = service.at(address, port);
        for (Host client : to.equals(service.vip()) ? List.<Host>of() : CLIENTS.subList(0, 4)) {
          Probe sent = probe(service.at(client, ++from), to, SYN, 1000, 0);
          Probe got = director.send(service, sent, client, Host.SERVER, Duration.ZERO);
          if (got != null && got.to().equals(service.forwarded())) {
            return Optional.of("STEERED: %s arrives as %s".formatted(sent, got));
          }
        }
      }
    }
    return Optional.empty();
  }

  private Probe probe(InetSocketAddress from, InetSocketAddress to, int flags, int seq, int ack) {
    int number = 0x8000 | (++serial & 0x7fff);
    return service.tcp()
        ? Probe.tcp(from, to, number, flags, seq, ack)
        : Probe.udp(from, to, number);
  }
}
