package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.FullNatKeywords.LADDR_GROUP_NAME;
import static dev.sluice.config.read.service.FullNatKeywords.LOCAL_ADDRESS;
import static dev.sluice.config.read.service.FullNatKeywords.PROXY_PROTOCOL;

import dev.sluice.config.OwnAddress;
import dev.sluice.config.PortRange;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.VipsOnServers;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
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

/** Warnings about services with full NAT, as far as the file and this machine's devices tell. */
final class FullNatLint {
  private static final String MOVING_ADDRESS =
      "add a free address of the servers' network to the vrrp_instance: virtual_ipaddress_excluded { ADDRESS dev DEVICE }";

  private final Configuration configuration;
  private final Context context;
  private final Diagnostics diagnostics;

  /** Those that move with a VRRP instance, and those that are always here. */
  private final Set<InetAddress> virtual = new HashSet<>();

  private final Set<InetAddress> fixed = new HashSet<>();

  private final Map<Link, List<InetAddress>> virtualByLink = new HashMap<>();

  /** This machine's addresses without the virtual ones; null: not read yet. */
  private @Nullable List<OwnAddress> ownAddresses;

  /** Null: no service with full NAT has needed it yet. */
  private @Nullable VipsOnServers vipsOnServers;

  private boolean portsChecked;

  private record Link(@Nullable String device, Class<?> family) {}

  FullNatLint(Configuration configuration, Context context) {
    this.configuration = configuration;
    this.context = context;
    this.diagnostics = context.diagnostics();
    configuration
        .vrrpInstances()
        .forEach(i ->
            Stream.of(i.held().addresses(), i.held().excludedAddresses())
                .flatMap(List::stream)
                .forEach(a -> {
                  virtual.add(a.address());
                  String device = a.device() == null ? i.interfaceName() : a.device();
                  virtualByLink
                      .computeIfAbsent(
                          new Link(device, a.address().getClass()), _ -> new ArrayList<>())
                      .add(a.address());
                }));
    configuration.statics().addresses().forEach(a -> fixed.add(a.address()));
  }

  /** Judges a service; {@code b} is where it stands. */
  void judge(VirtualServerBuilder b, VirtualServer service) {
    Forwarding way = null;
    InetAddress server = null;
    for (RealServer real : service.writtenServers()) {
      if (real.forwarding().method() == ForwardingMethod.FULLNAT) {
        way = real.forwarding();
        server = real.address();
        break;
      }
    }
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    if (way == null && sorry != null && sorry.forwarding().method() == ForwardingMethod.FULLNAT) {
      way = sorry.forwarding();
      server = sorry.address();
    }
    if (way == null || server == null) {
      unused(b);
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
    List<InetAddress> local = way.fullNat().localAddresses();
    if (!takeover(b, server, local) && !vipsOnItsServers(b, service, server, local)) {
      stayingAddress(b, service);
    }
    local.stream()
        .filter(a -> !virtual.contains(a) && !fixed.contains(a))
        .filter(a -> !context.environment().isRemote() && !context.environment().isOwn(a))
        .findFirst()
        .ifPresent(a -> absent(b, a));
  }

  /** Once per file, and no warning: the machine must not change the status of --strict. */
  private void checkPortRange(VirtualServerBuilder b) {
    if (portsChecked) {
      return;
    }
    portsChecked = true;
    PortRange ports = context.environment().fullNatPorts();
    if (ports.isNarrow()) {
      diagnostics.info(
          b.at,
          "few-local-ports",
          ports.describe(),
          "further connections are dropped",
          PortRange.FIX);
    }
  }

  /** laddr_group_name marks a file of DPVS, whose servers expect TOA. */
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

  private void unused(VirtualServerBuilder b) {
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

  /** Names a service whose shared connections are of no use to the other directors. */
  private void stayingAddress(VirtualServerBuilder b, VirtualServer service) {
    if (configuration.connectionSync() == null
        || (service.mark() == 0 ? !virtual.contains(service.address()) : virtual.isEmpty())) {
      return;
    }
    service.writtenServers().stream()
        .filter(real -> real.forwarding().method() == ForwardingMethod.FULLNAT)
        .flatMap(real -> seenBy(service, real))
        .filter(local -> !virtual.contains(local))
        .findFirst()
        .ifPresent(local ->
            diagnostics.info(
                b.at,
                "local-address-stays",
                "virtual_server %s connects to its servers from %s, which does not move to another director"
                    .formatted(b.label(), Addresses.text(local)),
                "a takeover ends the connections of this service",
                MOVING_ADDRESS));
  }

  /** The server's named local addresses, or ours on its link if no virtual one can be used. */
  private Stream<InetAddress> seenBy(VirtualServer service, RealServer real) {
    List<InetAddress> named = real.forwarding().fullNat().localAddresses();
    if (!named.isEmpty()) {
      return named.stream();
    }
    if (ownAddresses == null) {
      ownAddresses =
          context.environment().ownAddresses().stream()
              .filter(own -> !virtual.contains(own.address()))
              .toList();
    }
    return ownAddresses.stream()
        .filter(own -> own.isOnLink(real.address()))
        .filter(own ->
            virtualByLink
                .getOrDefault(new Link(own.interfaceName(), own.address().getClass()), List.of())
                .stream()
                .allMatch(vip -> isOnServerOf(service, vip)))
        .map(OwnAddress::address);
  }

  private boolean isOnServerOf(VirtualServer service, InetAddress vip) {
    if (vipsOnServers == null) {
      vipsOnServers = new VipsOnServers(configuration);
    }
    return vipsOnServers.isOnServerOf(service, vip);
  }

  /**
   * Reports VIPs that cannot be local addresses because servers have them; returns whether it did.
   */
  private boolean vipsOnItsServers(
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
    List<InetAddress> vips =
        virtual.stream().filter(a -> a.getClass() == server.getClass()).toList();
    boolean noneUsable =
        named.isEmpty()
            && configuration.connectionSync() != null
            && !vips.isEmpty()
            && vips.stream().allMatch(vip -> isOnServerOf(service, vip));
    if (noneUsable) {
      diagnostics.info(
          b.at,
          "local-address-stays",
          "the servers of virtual_server %s have the VIP on their loopback for another service, so full NAT sends from the director's own address"
              .formatted(b.label()),
          "a takeover ends the connections of this service",
          MOVING_ADDRESS);
    }
    return noneUsable;
  }

  /** Warns if no virtual address can be on the way to the server, and returns whether it did. */
  private boolean takeover(VirtualServerBuilder b, InetAddress server, List<InetAddress> local) {
    boolean none =
        local.isEmpty()
            && !configuration.vrrpInstances().isEmpty()
            && virtual.stream().noneMatch(a -> a.getClass() == server.getClass());
    if (none) {
      diagnostics.lint(
          b.at,
          "local-address-stays",
          "virtual_server "
              + b.label()
              + " connects to its servers from an address that does not move to another director",
          "a takeover ends the connections of this service",
          MOVING_ADDRESS);
    }
    return none;
  }

  private void absent(VirtualServerBuilder b, InetAddress address) {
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
