package dev.sluice.diagnose.symptom;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.diagnose.machine.ForwardingRemedy;
import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.lvs.symptom.Symptom.Tried;
import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** Explains every symptom: the probable cause with each forwarding method, and the commands. */
public final class SymptomText {
  private static final long SECOND = 1_000_000_000L;

  /** A cause that no check or probe shows, because those use the machines' own addresses. */
  static final String SOURCE_FILTER = "a hypervisor's source address filter (port security)";

  private SymptomText() {}

  /** Explains a symptom. */
  public static Explanation of(Symptom sign, NetworkContext scene, NameLookup names) {
    return of(sign, scene, null, names);
  }

  static Explanation of(
      Symptom sign, NetworkContext scene, @Nullable DropVerdict dropped, NameLookup names) {
    return switch (sign) {
      case Symptom.Unanswered s -> unanswered(s, new NamedScope(s.scope(), names), scene, dropped);
      case Symptom.Unfinished s -> unfinished(s, new NamedScope(s.scope(), names), scene);
      case Symptom.Refused s -> {
        var scope = new NamedScope(s.scope(), names);
        yield NatText.refused(scope, fact(s.tried(), scope, "refused"), scene.servers());
      }
      case Symptom.Returning s -> returning(s, new NamedScope(s.scope(), names), scene);
      case Symptom.NoPort s -> {
        var scope = new NamedScope(s.scope(), names);
        yield FullNatText.noPort(s, scope, fact(s.tried(), scope, "never completed"));
      }
      case Symptom.BehindRouter s -> behindRouter(s, new NamedScope(s.scope(), names));
      case Symptom.AddressTaken s -> taken(s);
    };
  }

  private static Explanation unanswered(
      Symptom.Unanswered s, NamedScope scope, NetworkContext scene, @Nullable DropVerdict dropped) {
    String fact = fact(s.tried(), scope, "never completed");
    if (scene.here()) {
      return KernelText.here(scope, fact, scene.reply());
    }
    boolean nat = scope.method() == ForwardingMethod.NAT;
    String closed = scene.closed();
    if (scope.method().translates() && closed != null) {
      return closed(SymptomKind.UNANSWERED, scope, fact, closed);
    }
    if (scene.encrypted() != null) {
      return KernelText.ipsec(SymptomKind.UNANSWERED, scope, fact, scene);
    }
    // Packets that never left this director say nothing about a server.
    DropVerdict.Fault fault = dropped == null ? null : dropped.fault();
    if (dropped != null && fault != null) {
      return new Explanation(
          SymptomKind.UNANSWERED,
          service(scope),
          fact + ", and this director drops packets (" + dropped.label() + ")",
          fault.cause(),
          "sluice trace  (shows " + dropped.label() + ")",
          fault.remedy());
    }
    if (scene.servers().down() && scope.method().translates()) {
      return down(SymptomKind.UNANSWERED, scope, fact);
    }
    if (nat) {
      return NatText.unanswered(s, scope, fact, scene);
    }
    if (scope.method() == ForwardingMethod.FULLNAT) {
      return FullNatText.unanswered(scope, fact, scene.servers());
    }
    return scope.method() == ForwardingMethod.DR && scene.router() != null
        ? routed(SymptomKind.UNANSWERED, scope, fact, scene.router())
        : DirectRoutingText.unanswered(scope, fact, scene);
  }

  /** Explains servers whose checks fail: that comes before any guess at routes and addresses. */
  static Explanation down(SymptomKind kind, NamedScope scope, String fact) {
    return new Explanation(
        kind,
        service(scope),
        fact,
        whose(scope)
            + " is down according to its checks, and gets clients only because of fail_open",
        "sluice why real " + server(scope),
        on(scope, "fix what the checks report"));
  }

  /** Explains answers of NAT's servers that this machine itself drops. */
  private static Explanation closed(
      SymptomKind kind, NamedScope scope, String fact, String setting) {
    return new Explanation(
        kind,
        service(scope),
        fact,
        "this director drops the servers' answers: NAT needs " + setting + ", and it is 0",
        "sysctl " + setting + "  (must say: 1)",
        ForwardingRemedy.of(setting));
  }

  private static Explanation unfinished(
      Symptom.Unfinished s, NamedScope scope, NetworkContext scene) {
    String fact = fact(s.tried(), scope, "never completed");
    String closed = scene.closed();
    if (scope.method().translates() && closed != null && !scene.here()) {
      return closed(SymptomKind.UNFINISHED, scope, fact, closed);
    }
    if (scene.encrypted() != null) {
      return KernelText.ipsec(SymptomKind.UNFINISHED, scope, fact, scene);
    }
    String client = text(scene.client());
    return new Explanation(
        SymptomKind.UNFINISHED,
        service(scope),
        fact + ", although the servers answer through this director",
        "the answers are lost between this director and the clients, because of a firewall, a wrong route or "
            + SOURCE_FILTER
            + "; or this is a SYN flood",
        client.isEmpty() ? "sluice trace" : "sluice trace --host " + client,
        client.isEmpty()
            ? "correct the route to the clients, also in the saved configuration"
            : "correct the route to the client, which "
                + ip(scope)
                + " route get "
                + client
                + " shows, also in the saved configuration",
        "if the answers leave this director, allow them in the firewalls on that route and in the hypervisor's filter");
  }

  private static Explanation returning(
      Symptom.Returning s, NamedScope scope, NetworkContext scene) {
    Tried tried = s.tried();
    String server = scope.host();
    String fact =
        "packets for "
            + server
            + " loop back to this director: "
            + tried.connections()
            + (tried.connections() == 1 ? " connection" : " connections")
            + " caused "
            + tried.packets()
            + " packets"
            + "; the server gets no clients until the loop ends";
    if (scope.method() == ForwardingMethod.DR && scene.router() != null) {
      return routed(SymptomKind.RETURNING, scope, fact, scene.router());
    }
    boolean tunnel = scope.method() == ForwardingMethod.TUN;
    if (!tunnel && scene.servers().director()) {
      return DirectRoutingText.director(SymptomKind.RETURNING, scope, fact);
    }
    return new Explanation(
        SymptomKind.RETURNING,
        service(scope),
        fact,
        server
            + " does not have "
            + vip(scope)
            + " and, as it forwards packets, sends them back to this director; or it is a director"
            + " itself, and balances them to this one",
        on(scope, ip(scope) + " addr show to " + vip(scope) + "  (must say: on lo)"),
        addVip(scope, tunnel),
        "if it is a director, let a vrrp_instance own "
            + vip(scope)
            + " on both, so that only the MASTER balances");
  }

  private static Explanation behindRouter(Symptom.BehindRouter s, NamedScope scope) {
    return routed(
        SymptomKind.BEHIND_ROUTER,
        scope,
        scope.host() + " is not on this machine's link, but behind the router " + text(s.router()),
        s.router());
  }

  /** Explains direct routing over a router. */
  private static Explanation routed(
      SymptomKind kind, NamedScope scope, String fact, InetAddress router) {
    String server = server(scope);
    return new Explanation(
        kind,
        service(scope),
        fact,
        "the router "
            + text(router)
            + " sends packets for "
            + vip(scope)
            + " back here instead of to "
            + scope.host()
            + ": direct routing (DR) needs the server on this director's link",
        ip(scope) + " route get " + server + "  (must not say: via)",
        "'lb_kind TUN' in the virtual_server and, " + addVip(scope, true),
        "give the server an address on this link");
  }

  /**
   * Explains an address that another machine claims. The addresses of VRRP instances are left to
   * others, unless a real server has one.
   */
  private static Explanation taken(Symptom.AddressTaken s) {
    String vip = text(s.vip());
    InetAddress host = s.host();
    boolean ipv6 = s.vip() instanceof Inet6Address;
    String who = host == null ? "another machine" : text(host);
    String there = host == null ? "the machine with " + s.mac() : who;
    String proof =
        ipv6 ? "ip -6 neigh | grep " + s.mac() : "arping -D -c 2 -I " + s.device() + " " + vip;
    String likely;
    String remedy;
    if (s.director()) {
      likely =
          "the director "
              + who
              + " has the address, too: its daemon has died and the address has not expired yet,"
              + " or it is MASTER as well, or its arp_ignore is 0";
      remedy =
          "on "
              + who
              + ": start sluice if it does not run; otherwise 'sluice doctor' there names the cause";
    } else if (host != null && s.server()) {
      likely =
          "the real server "
              + who
              + " has the address and does not hide it (arp_ignore): clients that use its ARP"
              + " reply bypass this director";
      remedy = ServerRemedy.addVip(who, vip);
    } else {
      likely = who + " has the address, too: clients that use its ARP reply bypass this director";
      remedy =
          "remove the address from one of the two machines, also from its saved configuration; if "
              + there
              + " is a real server: "
              + ServerRemedy.addVip(host == null ? "SERVER" : who, vip);
    }
    return new Explanation(
        SymptomKind.ADDRESS_TAKEN,
        vip,
        s.mac()
            + (host == null ? "" : " (" + who + ")")
            + (ipv6 ? " answers neighbor solicitations" : " answers ARP requests")
            + " on "
            + s.device()
            + " for the virtual address "
            + vip,
        likely,
        proof,
        remedy);
  }

  /** The observation: "8 of 8 connections in the last 9 s were never completed". */
  private static String fact(Tried t, NamedScope scope, String what) {
    long n = t.connections();
    return n
        + " of "
        + n
        + (n == 1 ? " connection" : " connections")
        + (scope.all()
            ? ""
            : " to " + scope.names().label(scope.service(), scope.servers().getFirst()))
        + " in the last "
        + span(t.nanos())
        + (n == 1 ? " was " : " were ")
        + what
        + (scope.all() ? "" : ", unlike those to other servers");
  }

  private static String span(long nanos) {
    long seconds = Math.max(1, (nanos + SECOND / 2) / SECOND);
    return seconds < 120 ? seconds + " s" : (seconds + 30) / 60 + " min";
  }

  static String whose(NamedScope scope) {
    return scope.host() + (scope.servers().size() == 1 ? "" : ", like the others,");
  }

  static String on(NamedScope scope, String command) {
    return "on "
        + server(scope)
        + (scope.servers().size() == 1 ? "" : " and the others")
        + ": "
        + command;
  }

  static String addVip(NamedScope scope, boolean tunnel) {
    return ServerRemedy.addVip(server(scope), scope.servers().size() > 1, vip(scope), tunnel);
  }

  static String listeners(NamedScope scope) {
    return "ss -ltn 'sport = :" + port(scope) + "'";
  }

  static int port(NamedScope scope) {
    int port = scope.servers().getFirst().port();
    return port == 0 ? scope.service().port() : port;
  }

  static String server(NamedScope scope) {
    return text(scope.servers().getFirst().address());
  }

  static String vip(NamedScope scope) {
    return scope.service().mark() == 0 ? text(scope.service().address()) : "VIP";
  }

  /** The command for the service's family. */
  static String ip(NamedScope scope) {
    return scope.service().ipv6() ? "ip -6" : "ip";
  }

  static String service(NamedScope scope) {
    return scope.names().label(scope.service());
  }

  static String text(@Nullable InetAddress address) {
    return address == null ? "" : Addresses.text(address);
  }

  /** An explanation as the summary and the remedy of a problem. */
  public static Diagnosis diagnosis(Explanation e) {
    return new Diagnosis(e.subject() + ": " + e.fact() + ". Probably " + e.likely(), e.remedy());
  }
}
