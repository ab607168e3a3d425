package dev.sluice.cli.why;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.FailureReason;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport.Peer;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.status.ServiceText;
import dev.sluice.cli.text.ClientRatesText;
import dev.sluice.cli.text.ShownRemedies;
import dev.sluice.cli.text.TroubleText;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.linux.Addresses;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** {@code sluice why service ADDRESS[:PORT]}: whether its clients are served. */
final class WhyServiceText {
  private WhyServiceText() {}

  /**
   * A paragraph for each service.
   *
   * @param peers the other directors, for the services that are left to them
   */
  static String of(WhyService why, List<Peer> peers) {
    var text = new StringBuilder();
    var remedies = new ShownRemedies();
    for (WhyService.Place p : why.services()) {
      Service s = p.service();
      String fromPeers = s.isLeftToPeers() ? PeerReportsText.about(s, peers) : "";
      String notForwarded = why.notForwarded() != null ? why.notForwarded() : s.notForwarded();
      text.append(text.isEmpty() ? "" : "\n")
          .append(s.label())
          .append(" is ")
          .append(s.state().word().replace('_', ' '))
          .append(TroubleText.ofService(p.signs()))
          .append(
              notForwarded != null
                  ? ", but " + notForwarded + "\n"
                  : p.signs().isEmpty()
                      ? withoutSign(s, why, !fromPeers.isEmpty())
                      : fallback(s) + "\n")
          .append(TroubleText.paragraphs(p.signs(), "  ! ", remedies))
          .append(clients(s, p.signs().isEmpty()))
          .append(ClientRatesText.lacking(why.ratesLack()))
          .append(whoGoesTogether(s))
          .append(whatServersSee(s))
          .append(portDrops(s))
          .append(serverDrops(s))
          .append(otherDrops(s))
          .append(clientDrops(s))
          .append(redispatch(s))
          .append(
              s.synProxy()
                  ? "  its SYN proxy is on: servers only see clients that have completed the"
                      + " handshake\n"
                  : "")
          .append(whereClientsGo(s))
          .append(fromPeers);
    }
    return text.toString();
  }

  /** What the clients get on all directors together, and where to look if most of them fail. */
  private static String clients(Service s, boolean needsAdvice) {
    ClientRates rates = s.clients();
    if (rates == null) {
      return "";
    }
    ClientCounts counts = rates.recent();
    FailureReason reason = needsAdvice && mostFail(counts) ? counts.mainReason() : null;
    return "  clients now: "
        + ClientRatesText.rates(rates.recent())
        + "\n"
        + "  in the last minute: "
        + ClientRatesText.counts(rates.lastMinute())
        + "\n"
        + (reason == null ? "" : "  " + advice(reason, s) + "\n")
        + (rates.blindSpot() == null ? "" : "  " + rates.blindSpot() + ".\n");
  }

  /** The last seconds, unless the service has so few clients that none came in that time. */
  private static ClientCounts latest(ClientRates rates) {
    return rates.recent().attempts() > 0 ? rates.recent() : rates.lastMinute();
  }

  private static boolean mostFail(ClientCounts counts) {
    return 2 * counts.failed() > counts.attempts();
  }

  private static String advice(FailureReason reason, Service s) {
    String advice =
        switch (reason) {
          case DENIED ->
              "if these clients are legitimate, check the service's allow and deny lines and 'sluice get blocks'; 'sluice trace' shows their addresses";
          case LIMIT ->
              "if these clients are legitimate, raise max_new_connections or max_new_connections_per_client; clients behind one NAT address count as one";
          case NO_SERVER ->
              "check that a server is up, has a weight above 0, and is below its uthreshold";
          case REFUSED -> "check that each server listens on the port of its real_server line";
          case UNANSWERED ->
              s.protocol().equals("udp") && s.mode().equals("NAT")
                  ? "no answer comes back through the director: check that the servers listen, and that their gateway to the clients is the director"
                  : "a server does not listen, its replies do not reach the clients, or the attempts come from a scan or a flood; 'sluice trace' shows the packets";
          case OTHER -> "'sluice trace' shows the verdict of each dropped packet";
        };
    return s.isLeftToPeers() ? advice + " (on the director that has the address)" : advice;
  }

  /** Who gets the clients that a sign is about, if not the living servers. */
  private static String fallback(Service s) {
    return ServerTrouble.fallback(s).map(who -> ": " + who).orElse("");
  }

  /** The addresses that the servers see; empty: the clients'. */
  private static String whatServersSee(Service s) {
    return s.localAddresses() == null
        ? ""
        : "  its servers see "
            + String.join(", ", s.localAddresses())
            + " of this director (lb_kind FNAT), and need a route back to it\n";
  }

  /** Also shows a shortage that lets some clients through, or that is over. */
  private static String portDrops(Service s) {
    long dropped = dropped(s, "no_port");
    return dropped == 0
        ? ""
        : "  packets dropped so far for lack of a free local port (no_port): "
            + dropped
            + "; if that grows, add a local_address or narrow net.ipv4.ip_local_port_range\n";
  }

  /** Servers at their limit pass their checks, so nothing else tells of these clients. */
  private static String serverDrops(Service s) {
    long dropped = dropped(s, "no_server");
    return dropped == 0
        ? ""
        : "  packets dropped so far for lack of a server (no_server): "
            + dropped
            + "; if that grows, each server is down, has weight 0, or is at its uthreshold,"
            + " which counts closed connections too\n";
  }

  /** The other drops that normal operation does not cause. */
  private static String otherDrops(Service s) {
    var text = new StringBuilder();
    for (DropVerdict verdict : DropVerdict.values()) {
      DropVerdict.Fault fault = verdict.fault();
      long dropped = dropped(s, verdict.label());
      boolean shownAbove = verdict == DropVerdict.NO_PORT || verdict == DropVerdict.NO_SERVER;
      if (dropped > 0 && fault != null && fault.normalShare() == 0 && !shownAbove) {
        text.append(
            "  packets dropped so far (%s): %d; %s\n"
                .formatted(verdict.label(), dropped, fault.cause()));
      }
    }
    return text.toString();
  }

  /** Drops that were asked for, and that leave single clients unserved. */
  private static String clientDrops(Service s) {
    long blocked = dropped(s, "blocked");
    long limited = dropped(s, "limited");
    return (blocked == 0
            ? ""
            : "  packets of blocked clients dropped so far (blocked): "
                + blocked
                + "; 'sluice get blocks' lists the networks\n")
        + (limited == 0
            ? ""
            : "  packets dropped so far by max_new_connections_per_client (limited): "
                + limited
                + "; 'sluice trace' shows the clients\n");
  }

  /** The servers that are paused or drain themselves, and those whose clients went to others. */
  private static String redispatch(Service s) {
    var text = new StringBuilder();
    for (var r : s.reals()) {
      if (ServiceText.asksForDrain(r)) {
        text.append("  %s has asked to be drained: %s\n".formatted(r.label(), r.weightSource()));
      }
      if (r.pauseReason() != null) {
        text.append("  %s is paused: %s\n".formatted(r.label(), r.pauseReason()));
      }
      if (r.redispatched() != null && r.redispatched() > 0) {
        text.append(
            "  new connections redispatched from %s so far: %d\n"
                .formatted(r.label(), r.redispatched()));
      }
    }
    return text.toString();
  }

  private static long dropped(Service s, String verdict) {
    return s.drops() == null ? 0 : s.drops().getOrDefault(verdict, 0L);
  }

  /** Why one server may have them all; empty: each connection is scheduled. */
  private static String whoGoesTogether(Service s) {
    return s.persistence() == 0 || s.reals().size() < 2
        ? ""
        : "  persistent "
            + ServiceText.persistence(s)
            + ": a client returns to its previous server; all clients from one "
            + (ServiceText.isByHost(s)
                ? "address, as behind NAT or a proxy,"
                : "/" + s.clientPrefix())
            + " are one client\n";
  }

  /** Says that clients do not come to this director; empty: they do. */
  private static String whereClientsGo(Service s) {
    return switch (s.serving()) {
      case STANDBY, ELSEWHERE ->
          "  this director does not serve it: the VRRP instance with "
              + (s.vip().startsWith("fwmark") ? "its addresses" : s.vip())
              + " is not MASTER here\n";
      case WITHDRAWN ->
          "  no clients reach this director: the address is not announced; sluice why vip "
              + s.vip()
              + "\n";
      case ABSENT, UNROUTED ->
          "  no clients reach this director: neither a device nor a VRRP instance has "
              + s.vip()
              + "; add it to 'virtual_ipaddress' of an instance\n";
      case null, default -> "";
    };
  }

  /** Those that are down, and the command that has the history of the first. */
  private static String whichServers(Service s) {
    String servers = ServerTrouble.servers(s);
    return (servers.isEmpty() ? "" : ": " + servers)
        + "\n"
        + remedy(s)
        + s.reals().stream()
            .filter(r -> r.state() == ServerCondition.DOWN)
            .findFirst()
            .map(r ->
                "  history and details: sluice why real "
                    + Addresses.endpoint(r.address(), r.port())
                    + "\n")
            .orElse("");
  }

  /** For servers that are unusable or drained. The remedy for the others points to this command. */
  private static String remedy(Service s) {
    boolean unusable =
        s.reals().stream().anyMatch(r -> r.check() != null && r.check().remedy() != null);
    boolean drained =
        s.state() != ServiceCondition.DEGRADED
            && s.reals().stream().anyMatch(r -> r.drain() != null);
    return unusable || drained
        ? ServerTrouble.of(ServiceText.serviceName(s), s).stream()
            .map(p -> TroubleText.remedyLine(p.remedy()))
            .collect(Collectors.joining())
        : "";
  }

  /** Checks speak for a service that is down; its clients are not looked at. */
  private static String withoutSign(Service s, WhyService why, boolean peersKnowMore) {
    // What follows may contradict "no sign of trouble", as a Service without pods does.
    boolean moreFollows =
        why.kubernetes() != null
            || dropped(s, "no_server") > 0
            || !otherDrops(s).isEmpty()
            || s.reals().stream().anyMatch(r -> r.paused() != null);
    return switch (s.state()) {
      case DOWN, BELOW_QUORUM, DEGRADED -> whichServers(s);
      case NEVER_REACHED -> ": it receives no packets\n";
      default -> {
        String outcome = outcome(s, why, peersKnowMore);
        yield outcome != null
            ? outcome + "\n"
            : moreFollows ? "\n" : ": no sign of trouble for its clients\n";
      }
    };
  }

  /** The rest of the headline; null if the rates give no reason for doubt. */
  private static @Nullable String outcome(Service s, WhyService why, boolean peersKnowMore) {
    ClientRates rates = s.clients();
    ClientCounts counts = rates == null ? ClientCounts.NONE : latest(rates);
    boolean hasNoClients = rates == null || rates.recent().attempts() == 0;
    if (10 * counts.failed() > counts.attempts()) {
      String share = mostFail(counts) ? "most" : "some";
      return hasNoClients
          ? ": no connection attempt in the last %d s; %s of those in the last minute failed"
              .formatted(ClientRates.SECONDS, share)
          : ", but " + share + " connection attempts fail";
    }
    if (peersKnowMore) {
      return " here, but see what another director reports below";
    }
    if (rates != null && counts.served() > 0 && mostFail(rates.lastMinute())) {
      return ": clients are served now, but most connection attempts of the last minute failed";
    }
    if (rates == null && s.protocol().equals("udp")) {
      return s.mode().endsWith("NAT")
          ? ": without a new UDP flow in the last minute, sluice cannot tell whether clients get replies"
          : ": with UDP, sluice cannot tell whether clients get replies, as these bypass the director";
    }
    if (counts.unverified() > 0) {
      return ": sluice cannot see whether its clients are served";
    }
    if (s.isLeftToPeers() && rates != null && rates.lastMinute().failed() > 0) {
      return ": some connection attempts of the last minute failed; run this command on the master";
    }
    // Without connection sync no peer is known, so none is named as missing.
    return s.isLeftToPeers() && (hasNoClients || why.ratesLack() != null)
        ? ": this director cannot tell whether its clients are served"
        : null;
  }
}
