package dev.sluice.report.status;

import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.trace.WhichAnswer;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.PredictedServerChoice.Reason;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response to {@code sluice which}: the real server that a client would get, and a
 * sentence that explains why. If no server would get the client, the sentence gives the reason for
 * that. The input is a {@link ClientServerLookup}, which holds the data plane's decision.
 */
public final class WhichResponseBuilder {

  /**
   * The hashing schedulers. Without a fallback, each of them can select only one server for a
   * client.
   */
  private static final Set<String> HASHING = Set.of("sh", "dh", "mh");

  private final ClientServerLookup lookup;
  private final List<VrrpReport> instances;
  private final PredictedServerChoice choice;
  private final ServiceTable.@Nullable Service service;
  private final StatusReport.@Nullable Service state;
  private final String vip;

  private WhichResponseBuilder(
      ClientServerLookup lookup, List<VrrpReport> instances, StatusReport.@Nullable Service state) {
    this.lookup = lookup;
    this.instances = instances;
    this.state = state;
    choice = lookup.choice();
    service = lookup.service();
    vip = Addresses.text(lookup.packet().destination());
  }

  /**
   * Builds the response.
   *
   * @param state the status of the service that the packet is for, or null if there is no such
   *     service
   */
  public static WhichAnswer of(
      ClientServerLookup lookup, List<VrrpReport> instances, StatusReport.@Nullable Service state) {
    return new WhichResponseBuilder(lookup, instances, state).answer();
  }

  private WhichAnswer answer() {
    Serving serving = state == null ? null : state.serving();
    boolean here = state == null || !state.clientsStayAway();
    PredictedServerChoice.Packet packet = lookup.packet();
    RealKey real = choice.real();
    ForwardingMethod method = choice.method();
    int port = packet.clientPort();
    return new WhichAnswer(
        here && choice.isServed(),
        port == 0 ? Addresses.text(packet.client()) : Addresses.endpoint(packet.client(), port),
        destination(),
        service == null ? null : service.key().toString(),
        real == null ? null : server(real),
        method == null ? null : method.keyword(),
        here || serving == null ? reason() : serving.wireName(),
        choice.reason() == null ? null : expires(choice.reason()),
        here ? explanation() : explainClientsGoElsewhere(real),
        state == null ? null : state.name(),
        real == null ? null : name(real));
  }

  private @Nullable String name(RealKey real) {
    String address = Addresses.text(real.address());
    return state == null
        ? null
        : state.reals().stream()
            .filter(r -> r.port() == real.port() && r.address().equals(address))
            .findFirst()
            .map(StatusReport.Real::name)
            .orElse(null);
  }

  private String destination() {
    PredictedServerChoice.Packet packet = lookup.packet();
    return new VirtualServer.Key(packet.destination(), packet.port(), packet.protocol()).toString();
  }

  /**
   * Formats a server's address and port. A server without a port of its own is reached at the
   * packet's destination port.
   */
  private String server(RealKey real) {
    return Addresses.endpoint(
        real.address(), real.port() == 0 ? lookup.packet().port() : real.port());
  }

  private static @Nullable Long expires(Reason reason) {
    return switch (reason) {
      case Reason.Connection(String _, long seconds) -> seconds;
      case Reason.Persistence(long seconds) -> seconds;
      case Reason.Scheduled _ -> null;
    };
  }

  private boolean isSorryServer() {
    RealKey real = choice.real();
    return state != null
        && real != null
        && state.sorryServerActive()
        && real.toString().equals(state.sorryServer());
  }

  private String reason() {
    Reason reason = choice.reason();
    if (!choice.isServed() || reason == null) {
      return choice.verdict();
    }
    return switch (reason) {
      case Reason.Connection _ -> "connection";
      case Reason.Persistence _ -> isSorryServer() ? "sorry_server" : "persistence";
      case Reason.Scheduled _ -> isSorryServer() ? "sorry_server" : "scheduler";
    };
  }

  private String explanation() {
    Reason reason = choice.reason();
    if (!choice.isServed() || reason == null || service == null) {
      return explainNoServer();
    }
    return switch (reason) {
      case Reason.Connection(String word, long seconds) ->
          ("the client has a connection to it from this port (%s), which expires after %d"
                  + " s without a packet")
              .formatted(word, seconds);
      case Reason.Persistence(long seconds) ->
          isSorryServer()
              ? problemSummary()
              : "persistence: "
                  + clients(service.persistence().clientPrefix())
                  + " stays with it for another "
                  + seconds
                  + " s; each new connection extends that";
      case Reason.Scheduled _ ->
          isSorryServer() ? problemSummary() : schedule(service) + failsOpen();
    };
  }

  private String failsOpen() {
    return state != null && state.failOpenActive() ? "; " + ServiceProblemFormatter.FAILS_OPEN : "";
  }

  private String clients(int prefix) {
    return prefix == Addresses.width(lookup.packet().client())
        ? "the client"
        : "each client of its /" + prefix;
  }

  private String schedule(ServiceTable.Service of) {
    String scheduler = of.scheduler();
    boolean port = of.scheduling().port();
    String text =
        switch (scheduler) {
          case "sh", "mh", "maglev" ->
              scheduler
                  + " always selects it for this client"
                  + (port ? " and port" : "")
                  + ", while the servers stay the same"
                  + (port && lookup.packet().clientPort() == 0
                      ? "; from another port it may be another one"
                      : "");
          case "dh" -> "dh always selects it for " + vip + ", while the servers stay the same";
          case "lblc", "lblcr" ->
              scheduler + " selects it for " + vip + ", until it has too many connections";
          case "twos" -> "twos picked it at random: the next connection may get another server";
          default -> scheduler + " would select it for the next new connection";
        };
    if (of.features().onePacket()) {
      return text + "; each datagram is scheduled separately";
    }
    return "sip".equals(of.features().engine())
        ? text + "; an existing call stays with its server"
        : text;
  }

  /**
   * Returns a summary of what is wrong with the service, or an empty string if nothing is known.
   */
  private String problemSummary() {
    return state == null ? "" : ServiceProblemFormatter.summary(state);
  }

  /** Explains why no server gets the packet. */
  private String explainNoServer() {
    return switch (choice.verdict()) {
      case "no_service" -> noService();
      case "no_server" -> noServer();
      case "removed" ->
          "the client's connection belongs to a removed server: packets are dropped"
              + " until the entry expires";
      case "unresolved" -> "it is selected, but there is no route to it; remedy: sluice doctor";
      case "denied" -> "the service's 'allow' and 'deny' lists block this client";
      case "blocked" ->
          lookup.block() == null ? "this client is blocked" : lookup.block().withRemedy();
      case "limited" ->
          "the client has reached max_new_connections_per_client; its next attempt may succeed";
      case "guarded" ->
          "the service has reached max_new_connections for this second; the client's"
              + " next attempt may succeed";
      case "defended" ->
          "drop_packet of lvs_settings drops some new connections now; the client's next try may"
              + " succeed";
      case "collision" ->
          "the client has a connection with the same server from this port, through another service or to another port";
      case "bypassed" ->
          "no server is usable, and cache_bypass sends the packets on to their own destination";
      default ->
          "the plane's verdict is "
              + choice.verdict()
              + ", as 'sluice trace' would show it for the packet";
    };
  }

  private String noService() {
    String others =
        lookup.otherServices().stream()
            .map(key -> key.port() + "/" + key.protocol().name().toLowerCase(Locale.ROOT))
            .collect(Collectors.joining(", "));
    return "there is no service "
        + destination()
        + (others.isEmpty() ? "" : "; " + vip + " has " + others);
  }

  private String noServer() {
    if (state != null && state.state().lacksQuorum()) {
      return problemSummary();
    }
    return service != null && HASHING.contains(service.scheduler())
        ? "the server that "
            + service.scheduler()
            + " selects accepts no new connections: its weight is 0, or it is at its limit"
        : "no server accepts new connections: each has weight 0, or is at its limit";
  }

  /** Explains why clients do not come to this director. */
  private String explainClientsGoElsewhere(@Nullable RealKey real) {
    String here =
        choice.isServed() && real != null
            ? "; from here it would go to " + ObjectNames.label(name(real), server(real))
            : "";
    for (VrrpReport instance : instances) {
      if (instance.vips().contains(vip) && instance.state() != InstanceState.MASTER) {
        return "clients do not come to this director: "
            + instance.name()
            + " is "
            + instance.state().wireName()
            + (instance.master() == null ? "" : ", and " + instance.master() + " is MASTER")
            + here;
      }
    }
    if (state != null && state.serving() == Serving.WITHDRAWN) {
      return "no clients reach this director: " + vip + " is not announced" + here;
    }
    return "no clients reach this director: neither a device nor a VRRP instance has " + vip + here;
  }
}
