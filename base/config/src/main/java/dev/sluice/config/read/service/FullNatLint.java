package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.FullNatKeywords.LADDR_GROUP_NAME;
import static dev.sluice.config.read.service.FullNatKeywords.LOCAL_ADDRESS;
import static dev.sluice.config.read.service.FullNatKeywords.PROXY_PROTOCOL;

import dev.sluice.config.FullNatPortRange;
import dev.sluice.config.HostAddress;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.VipsOnServers;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Warns about full NAT settings that probably do not work as intended, based on the file and on
 * this host's addresses.
 *
 * <p>Most checks concern the local address, from which the director connects to the real servers.
 * It must exist on this host, must not also be on a server, and must move with the VIP if
 * connections are to survive a failover. {@link ServiceLint} creates one instance for each load.
 */
final class FullNatLint {
  private static final String ADD_MOVING_ADDRESS_REMEDY =
      "add a free address of the servers' network to the vrrp_instance: virtual_ipaddress_excluded { ADDRESS dev DEVICE }";

  private final Configuration configuration;
  private final ParseContext context;
  private final DiagnosticCollector diagnostics;

  /**
   * The addresses that move with a VRRP instance. The static addresses are in {@link
   * #staticAddresses}.
   */
  private final Set<InetAddress> vrrpAddresses = new HashSet<>();

  private final Set<InetAddress> staticAddresses = new HashSet<>();

  /**
   * The VRRP addresses that the data plane may choose as default local addresses. It never chooses
   * a link-local address, or an announced VIP, which every director has.
   */
  private final Map<Link, List<InetAddress>> defaultVipsByLink = new HashMap<>();

  /** This host's addresses without those of VRRP instances, or null until they are first needed. */
  private @Nullable List<HostAddress> hostAddresses;

  /**
   * Knows which VIPs the real servers also have on their loopback. It is null until a full NAT
   * service needs it.
   */
  private @Nullable VipsOnServers vipsOnServers;

  private boolean portsChecked;

  private record Link(@Nullable String device, Class<?> family) {}

  FullNatLint(Configuration configuration, ParseContext context) {
    this.configuration = configuration;
    this.context = context;
    this.diagnostics = context.diagnostics();
    configuration
        .vrrpInstances()
        .forEach(i ->
            Stream.of(i.held().addresses(), i.held().excludedAddresses())
                .flatMap(List::stream)
                .forEach(a -> {
                  vrrpAddresses.add(a.address());
                  if (configuration.announces(a.address()) || a.address().isLinkLocalAddress()) {
                    return;
                  }
                  String device = a.device() == null ? i.interfaceName() : a.device();
                  defaultVipsByLink
                      .computeIfAbsent(
                          new Link(device, a.address().getClass()), _ -> new ArrayList<>())
                      .add(a.address());
                }));
    configuration.statics().addresses().forEach(a -> staticAddresses.add(a.address()));
  }

  /** Checks one service. The builder {@code b} supplies its location in the file. */
  void check(VirtualServerBuilder b, VirtualServer service) {
    Forwarding forwarding = null;
    InetAddress server = null;
    for (RealServer real : service.serversAndTemplates()) {
      if (real.forwarding().method() == ForwardingMethod.FULLNAT) {
        forwarding = real.forwarding();
        server = real.address();
        break;
      }
    }
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    if (forwarding == null
        && sorry != null
        && sorry.forwarding().method() == ForwardingMethod.FULLNAT) {
      forwarding = sorry.forwarding();
      server = sorry.address();
    }
    if (forwarding == null || server == null) {
      warnOfUnusedSettings(b);
      return;
    }
    if (service.protocol() == Protocol.SCTP && service.mark() == 0) {
      diagnostics.lint(
          b.at,
          "full-nat-sctp",
          "virtual_server " + b.label() + " uses SCTP, but lb_kind FNAT supports only TCP and UDP",
          "the service serves no clients",
          "use lb_kind DR, NAT or TUN");
      return;
    }
    if (FullNatKeywords.isOverridden(b)) {
      diagnostics.lint(
          b.at(PROXY_PROTOCOL),
          "client-address-twice",
          "virtual_server "
              + b.label()
              + " has several lines that pass the client's address to servers",
          "only this last one applies",
          "keep only proxy_protocol or toa, whichever the servers expect");
    }
    checkPortRange(b);
    checkToa(b, service);
    List<InetAddress> local = forwarding.fullNat().localAddresses();
    if (!warnIfNoMovingAddress(b, service, server, local)
        && !reportVipsOnServers(b, service, server, local)) {
      reportFixedLocalAddress(b, service);
    }
    local.stream()
        .filter(a -> !vrrpAddresses.contains(a) && !staticAddresses.contains(a))
        .filter(a -> !context.environment().isRemote() && !context.environment().isHostAddress(a))
        .findFirst()
        .ifPresent(a -> reportMissingLocalAddress(b, a));
  }

  /**
   * Reports a narrow range of local ports, once per file. This is only an info, because the host's
   * settings must not change the exit status of --strict.
   */
  private void checkPortRange(VirtualServerBuilder b) {
    if (portsChecked) {
      return;
    }
    portsChecked = true;
    FullNatPortRange ports = context.environment().fullNatPorts();
    if (ports.isNarrow()) {
      diagnostics.info(
          b.at,
          "few-local-ports",
          ports.describe(),
          "further connections are dropped",
          FullNatPortRange.FIX);
    }
  }

  /**
   * Reports a service that probably needs TOA, the TCP option that carries the client's address.
   * The keyword {@code laddr_group_name} indicates a file written for the DPVS load balancer, which
   * sends TOA by default.
   */
  private void checkToa(VirtualServerBuilder b, VirtualServer service) {
    if (b.has(LADDR_GROUP_NAME)
        && b.get(PROXY_PROTOCOL) == ClientAddress.HIDDEN
        && b.get(FullNatKeywords.TOA, true)
        && service.protocol() != Protocol.UDP) {
      diagnostics.info(
          b.at,
          "dpvs-toa",
          "DPVS writes TOA by default, sluice only with 'toa', which virtual_server "
              + b.label()
              + " does not have",
          "its servers see the local address instead of the client's",
          "add 'toa', or 'toa off' if the servers do not need it");
    }
  }

  private void warnOfUnusedSettings(VirtualServerBuilder b) {
    if (b.get(PROXY_PROTOCOL) != ClientAddress.HIDDEN) {
      diagnostics.lint(
          b.at(PROXY_PROTOCOL),
          "client-address-unused",
          "virtual_server " + b.label() + " has no server with lb_kind FNAT",
          "servers see the client's own address, and get no PROXY header or TOA option",
          "remove the line, which applies only to full NAT");
    }
    if (b.has(LOCAL_ADDRESS) || b.has(LADDR_GROUP_NAME)) {
      diagnostics.lint(
          b.at,
          "local-address-unused",
          "virtual_server " + b.label() + " has a local address, and no server with lb_kind FNAT",
          "servers see the clients' own addresses",
          "remove local_address or laddr_group_name, which apply only to full NAT");
    }
  }

  /**
   * Reports a service whose local address does not move in a failover, so that its synced
   * connections are useless to the other directors.
   */
  private void reportFixedLocalAddress(VirtualServerBuilder b, VirtualServer service) {
    if (configuration.connectionSync() == null
        || (service.mark() == 0
            ? !vrrpAddresses.contains(service.address())
            : vrrpAddresses.isEmpty())) {
      return;
    }
    service.serversAndTemplates().stream()
        .filter(real -> real.forwarding().method() == ForwardingMethod.FULLNAT)
        .flatMap(real -> sourceAddresses(service, real))
        .filter(local -> !vrrpAddresses.contains(local))
        .findFirst()
        .ifPresent(local ->
            reportAddressStays(
                b,
                service,
                /* warn= */ false,
                "virtual_server %s connects to its servers from %s, which does not move to another director"
                    .formatted(b.label(), Addresses.text(local))));
  }

  /**
   * Reports a local address that does not move. For an announced service this is no mistake: all
   * directors serve at once, so they cannot all use an address that moves with the VRRP master.
   */
  private void reportAddressStays(
      VirtualServerBuilder b, VirtualServer service, boolean warn, String message) {
    String code = "local-address-stays";
    String takeover = "a takeover ends the connections of this service";
    if (configuration.announcesVipOf(service)) {
      diagnostics.info(
          b.at,
          code,
          message,
          "when a director stops, the connections that it has accepted end",
          "if the connections to an announced VIP must survive that, use lb_kind DR or TUN");
    } else if (warn) {
      diagnostics.lint(b.at, code, message, takeover, ADD_MOVING_ADDRESS_REMEDY);
    } else {
      diagnostics.info(b.at, code, message, takeover, ADD_MOVING_ADDRESS_REMEDY);
    }
  }

  /** Returns the VIPs of all links that can be default local addresses toward this server. */
  private Stream<InetAddress> defaultVips(InetAddress server) {
    return defaultVipsByLink.entrySet().stream()
        .filter(link -> link.getKey().family() == server.getClass())
        .flatMap(link -> link.getValue().stream());
  }

  /**
   * Returns the source addresses toward a server: the configured local addresses, or else this
   * host's addresses on the server's link if that link has no usable VIP.
   */
  private Stream<InetAddress> sourceAddresses(VirtualServer service, RealServer real) {
    List<InetAddress> named = real.forwarding().fullNat().localAddresses();
    if (!named.isEmpty()) {
      return named.stream();
    }
    if (hostAddresses == null) {
      hostAddresses =
          context.environment().hostAddresses().stream()
              .filter(own -> !vrrpAddresses.contains(own.address()))
              .toList();
    }
    return hostAddresses.stream()
        .filter(own -> own.isOnLink(real.address()))
        .filter(own ->
            defaultVipsByLink
                .getOrDefault(new Link(own.interfaceName(), own.address().getClass()), List.of())
                .stream()
                .allMatch(vip -> isOnServerOf(service, vip)))
        .map(HostAddress::address);
  }

  private boolean isOnServerOf(VirtualServer service, InetAddress vip) {
    if (vipsOnServers == null) {
      vipsOnServers = new VipsOnServers(configuration);
    }
    return vipsOnServers.isOnServerOf(service, vip);
  }

  /**
   * Reports VIPs that cannot be local addresses because the real servers have them too. Returns
   * whether it reported anything.
   */
  private boolean reportVipsOnServers(
      VirtualServerBuilder b, VirtualServer service, InetAddress server, List<InetAddress> named) {
    for (InetAddress address : named) {
      if (isOnServerOf(service, address)) {
        diagnostics.lint(
            b.at,
            "local-address-on-server",
            "virtual_server %s has the local address %s, which its servers have on their loopback for direct routing or a tunnel"
                .formatted(b.label(), Addresses.text(address)),
            "these servers discard the packets of its clients",
            "choose another local_address, or remove the line");
        return true;
      }
    }
    List<InetAddress> vips = defaultVips(server).toList();
    boolean noneUsable =
        named.isEmpty()
            && configuration.connectionSync() != null
            && !vips.isEmpty()
            && vips.stream().allMatch(vip -> isOnServerOf(service, vip));
    if (noneUsable) {
      reportAddressStays(
          b,
          service,
          /* warn= */ false,
          "the servers of virtual_server %s have the VIP on their loopback for another service, so full NAT sends from the director's own address"
              .formatted(b.label()));
    }
    return noneUsable;
  }

  /**
   * Warns if the service has no local address and no usable VIP has the server's IP version, so
   * that the source address cannot move in a failover. Returns whether it reported anything.
   */
  private boolean warnIfNoMovingAddress(
      VirtualServerBuilder b, VirtualServer service, InetAddress server, List<InetAddress> local) {
    boolean none =
        local.isEmpty()
            && !configuration.vrrpInstances().isEmpty()
            && defaultVips(server).findAny().isEmpty();
    if (none) {
      reportAddressStays(
          b,
          service,
          /* warn= */ true,
          "virtual_server "
              + b.label()
              + " connects to its servers from an address that does not move to another director");
    }
    return none;
  }

  private void reportMissingLocalAddress(VirtualServerBuilder b, InetAddress address) {
    String text = Addresses.text(address);
    diagnostics.lint(
        b.at,
        "local-address-absent",
        "no interface of this machine has "
            + text
            + ", a local address of virtual_server "
            + b.label(),
        "servers' answers get lost, unless a router sends them to this machine",
        "add static_ipaddress { "
            + text
            + " dev DEVICE }, or add the address to a virtual_ipaddress block");
  }
}
