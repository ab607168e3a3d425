package dev.sluice.cli.why;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.FailureReason;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.StatusReport.Peer;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.why.WhyService;
import dev.sluice.cli.status.ServiceStatusFormatter;
import dev.sluice.cli.text.ClientRatesFormatter;
import dev.sluice.cli.text.ProblemAndSymptomFormatter;
import dev.sluice.cli.text.RemedyDeduplicator;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.linux.Addresses;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats the output of {@code sluice why service ADDRESS[:PORT]}, which explains whether a
 * service's clients are served.
 *
 * <p>Each service gets a headline with its state, followed by the notes that apply: symptoms of
 * unserved clients, the rates of served and failed attempts, drop counters, and what the peers
 * report. Most helper methods return one such note, or an empty string if it does not apply.
 */
final class WhyServiceFormatter {
  private WhyServiceFormatter() {}

  /**
   * Returns a paragraph for each service.
   *
   * @param peers the other directors, whose reports are shown for services whose clients go to
   *     another director
   */
  static String of(WhyService why, List<Peer> peers) {
    var text = new StringBuilder();
    var remedies = new RemedyDeduplicator();
    for (WhyService.Place p : why.services()) {
      Service s = p.service();
      String fromPeers = s.isLeftToPeers() ? PeerServiceReportFormatter.about(s, peers) : "";
      String notForwarded = why.notForwarded() != null ? why.notForwarded() : s.notForwarded();
      text.append(text.isEmpty() ? "" : "\n")
          .append(s.label())
          .append(" is ")
          .append(s.state().wireName().replace('_', ' '))
          .append(ProblemAndSymptomFormatter.serviceNote(p.signs()))
          .append(
              notForwarded != null
                  ? ", but " + notForwarded + "\n"
                  : p.signs().isEmpty()
                      ? headlineWithoutSymptom(s, why, !fromPeers.isEmpty())
                      : fallback(s) + "\n")
          .append(ProblemAndSymptomFormatter.symptomParagraphs(p.signs(), "  ! ", remedies))
          .append(clientRatesNote(s, p.signs().isEmpty()))
          .append(ClientRatesFormatter.incompleteRatesNote(why.ratesLack()))
          .append(persistenceNote(s))
          .append(sourceAddressNote(s))
          .append(idleExpiryNote(s))
          .append(portDrops(s))
          .append(serverDrops(s))
          .append(otherDrops(s))
          .append(clientDrops(s))
          .append(pauseAndRedispatchNotes(s))
          .append(
              s.synProxy()
                  ? "  its SYN proxy is on: servers only see clients that have completed the"
                      + " handshake\n"
                  : "")
          .append(notServedHereNote(s))
          .append(fromPeers);
    }
    return text.toString();
  }

  /** Returns the client rates across all directors, with advice if most attempts fail. */
  private static String clientRatesNote(Service s, boolean needsAdvice) {
    ClientRates rates = s.clients();
    if (rates == null) {
      return "";
    }
    ClientCounts counts = rates.recent();
    FailureReason reason = needsAdvice && majorityFails(counts) ? counts.mainReason() : null;
    return "  clients now: "
        + ClientRatesFormatter.rates(rates.recent())
        + "\n"
        + "  in the last minute: "
        + ClientRatesFormatter.counts(rates.lastMinute())
        + "\n"
        + (reason == null ? "" : "  " + advice(reason, s) + "\n")
        + (rates.blindSpot() == null ? "" : "  " + rates.blindSpot() + ".\n");
  }

  /**
   * Returns the counts of the last seconds, or those of the last minute if no client has come in
   * the last seconds.
   */
  private static ClientCounts latest(ClientRates rates) {
    return rates.recent().attempts() > 0 ? rates.recent() : rates.lastMinute();
  }

  private static boolean majorityFails(ClientCounts counts) {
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
                  : "a server does not listen, its replies do not reach the clients, or the attempts come from a scan or a flood; 'sluice status' reports real clients that keep failing, and 'sluice trace' shows the packets";
          case OTHER -> "'sluice trace' shows the verdict of each dropped packet";
        };
    return s.isLeftToPeers() ? advice + " (on the director that has the address)" : advice;
  }

  /**
   * Returns a note on who serves the clients in place of the healthy servers, such as the sorry
   * server.
   */
  private static String fallback(Service s) {
    return ServiceProblemFormatter.fallback(s).map(who -> ": " + who).orElse("");
  }

  /**
   * Returns a note on the source addresses that the servers see with full NAT. It is empty if the
   * servers see the clients' addresses.
   */
  private static String sourceAddressNote(Service s) {
    return s.localAddresses() == null
        ? ""
        : "  its servers see "
            + String.join(", ", s.localAddresses())
            + " of this director (lb_kind FNAT), and need a route back to it\n";
  }

  /** Reports the established connections that expired, and names the timeout. */
  private static String idleExpiryNote(Service s) {
    var expiry = s.idleExpiry();
    return expiry == null
        ? ""
        : ("  established connections that expired after %d s without a packet (timeout_tcp): %d;"
                + " unless these clients were gone, raise timeout_tcp, or send keepalives more often\n")
            .formatted(expiry.timeoutSeconds(), expiry.connections());
  }

  /**
   * Reports the packets that were dropped for lack of a free local port. The total also reveals a
   * shortage that affects only some clients, or that is over.
   */
  private static String portDrops(Service s) {
    long dropped = dropped(s, "no_port");
    return dropped == 0
        ? ""
        : "  packets dropped so far for lack of a free local port (no_port): "
            + dropped
            + "; if that grows, add a local_address or narrow net.ipv4.ip_local_port_range\n";
  }

  /**
   * Reports the packets that were dropped for lack of a server. Servers at their connection limit
   * pass their checks, so nothing else reveals these clients.
   */
  private static String serverDrops(Service s) {
    long dropped = dropped(s, "no_server");
    return dropped == 0
        ? ""
        : "  packets dropped so far for lack of a server (no_server): "
            + dropped
            + "; if that grows, each server is down, has weight 0, or is at its uthreshold,"
            + " which counts closed connections too\n";
  }

  /** Reports all other drops that never occur in normal operation. */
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

  /** Reports the drops that the operator has asked for, by blocking or rate limiting clients. */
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

  /**
   * Reports the servers that are paused, that have asked to be drained, or whose new connections
   * were redispatched to other servers.
   */
  private static String pauseAndRedispatchNotes(Service s) {
    var text = new StringBuilder();
    for (var r : s.reals()) {
      if (ServiceStatusFormatter.requestsDrain(r)) {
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

  /**
   * Explains persistence, which may be why one server gets all clients. Returns an empty string if
   * each connection is scheduled separately.
   */
  private static String persistenceNote(Service s) {
    return s.persistence() == 0 || s.reals().size() < 2
        ? ""
        : "  persistent "
            + ServiceStatusFormatter.persistence(s)
            + ": a client returns to its previous server; all clients from one "
            + (ServiceStatusFormatter.isPersistencePerAddress(s)
                ? "address, as behind NAT or a proxy,"
                : "/" + s.clientPrefix())
            + " are one client\n";
  }

  /**
   * Explains why this director does not get the service's clients. Returns an empty string if it
   * does get them.
   */
  private static String notServedHereNote(Service s) {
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

  /** Lists the servers that are down, and the command that shows the history of the first one. */
  private static String downServersNote(Service s) {
    String servers = ServiceProblemFormatter.servers(s);
    return (servers.isEmpty() ? "" : ": " + servers)
        + "\n"
        + remedy(s)
        + s.reals().stream()
            .filter(r -> r.state() == ServerCondition.DOWN)
            .findFirst()
            .map(r ->
                "  history and details: sluice why server "
                    + Addresses.endpoint(r.address(), r.port())
                    + "\n")
            .orElse("");
  }

  /**
   * Returns the fix for servers that are unusable or drained. The fix for other servers is left
   * out, as it only refers to this command.
   */
  private static String remedy(Service s) {
    boolean unusable =
        s.reals().stream().anyMatch(r -> r.check() != null && r.check().remedy() != null);
    boolean drained =
        s.state() != ServiceCondition.DEGRADED
            && s.reals().stream().anyMatch(r -> r.drain() != null);
    return unusable || drained
        ? ServiceProblemFormatter.of(ServiceStatusFormatter.serviceName(s), s).stream()
            .map(p -> ProblemAndSymptomFormatter.remedyLine(p.remedy()))
            .collect(Collectors.joining())
        : "";
  }

  /**
   * Returns the rest of the headline for a service without symptoms. If servers are down, their
   * checks explain the state, and the client rates are not consulted.
   */
  private static String headlineWithoutSymptom(Service s, WhyService why, boolean peersKnowMore) {
    // Do not claim "no sign of trouble" if a later note may contradict it, as for a Kubernetes
    // Service without pods.
    boolean moreFollows =
        why.kubernetes() != null
            || s.idleExpiry() != null
            || dropped(s, "no_server") > 0
            || !otherDrops(s).isEmpty()
            || s.reals().stream().anyMatch(r -> r.paused() != null);
    return switch (s.state()) {
      case DOWN, BELOW_QUORUM, DEGRADED -> downServersNote(s);
      case NEVER_REACHED -> ": it receives no packets\n";
      default -> {
        String outcome = headlineFromRates(s, why, peersKnowMore);
        yield outcome != null
            ? outcome + "\n"
            : moreFollows ? "\n" : ": no sign of trouble for its clients\n";
      }
    };
  }

  /**
   * Returns the rest of the headline as derived from the client rates, or null if the rates show
   * nothing unusual.
   */
  private static @Nullable String headlineFromRates(
      Service s, WhyService why, boolean peersKnowMore) {
    ClientRates rates = s.clients();
    ClientCounts counts = rates == null ? ClientCounts.NONE : latest(rates);
    boolean hasNoClients = rates == null || rates.recent().attempts() == 0;
    // More than a tenth of the attempts have failed.
    if (10 * counts.failed() > counts.attempts()) {
      String share = majorityFails(counts) ? "most" : "some";
      return hasNoClients
          ? ": no connection attempt in the last %d s; %s of those in the last minute failed"
              .formatted(ClientRates.SECONDS, share)
          : ", but " + share + " connection attempts fail";
    }
    if (peersKnowMore) {
      return " here, but see what another director reports below";
    }
    if (rates != null && counts.served() > 0 && majorityFails(rates.lastMinute())) {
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
    // Without connection sync no peer is known, so ratesLack names none. A lack of clients then
    // counts as missing data too.
    return s.isLeftToPeers() && (hasNoClients || why.ratesLack() != null)
        ? ": this director cannot tell whether its clients are served"
        : null;
  }
}
