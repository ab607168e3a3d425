package dev.sluice.config.read.service;

import dev.sluice.config.PortRange;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Warnings about services with full NAT, as far as the file and this machine's devices tell. */
final class FullNatLint {
  private final Configuration configuration;
  private final Context context;
  private final Diagnostics diagnostics;

  /** Those that move with a VRRP instance, and those that are always here. */
  private final Set<InetAddress> virtual = new HashSet<>();

  private final Set<InetAddress> fixed = new HashSet<>();

  private boolean portsChecked;

  FullNatLint(Configuration configuration, Context context) {
    this.configuration = configuration;
    this.context = context;
    this.diagnostics = context.diagnostics();
    configuration
        .vrrpInstances()
        .forEach(i ->
            Stream.of(i.held().addresses(), i.held().excludedAddresses())
                .flatMap(List::stream)
                .map(VirtualAddress::address)
                .forEach(virtual::add));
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
          "virtual_server " + b.label() + " is for SCTP, and lb_kind FNAT for TCP and UDP",
          "nobody is served",
          "lb_kind DR, NAT or TUN");
      return;
    }
    if (b.toldOtherwise != null) {
      diagnostics.lint(
          b.tellsAt,
          "client-address-twice",
          "virtual_server "
              + b.label()
              + " has several lines that pass the client's address to servers",
          "only this last one applies",
          "proxy_protocol or toa, whichever the servers expect");
    }
    checkPortRange(b);
    checkToa(b, service);
    List<InetAddress> local = way.fullNat().localAddresses();
    if (local.isEmpty()) {
      takeover(b, server);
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
    if (!b.localAddressGroups.isEmpty()
        && b.tells == ClientAddress.HIDDEN
        && !b.toaOff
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
    if (b.tells != ClientAddress.HIDDEN) {
      diagnostics.lint(
          b.tellsAt,
          "client-address-unused",
          "virtual_server " + b.label() + " has no server with lb_kind FNAT",
          "servers see the client's own address, and get nothing in front of its data",
          "lb_kind FNAT, or remove the line");
    }
    if (!b.localAddresses.isEmpty() || !b.localAddressGroups.isEmpty()) {
      diagnostics.lint(
          b.at,
          "local-address-unused",
          "virtual_server " + b.label() + " has a local address, and no server with lb_kind FNAT",
          "servers see the clients' own addresses",
          "lb_kind FNAT, or no local address");
    }
  }

  /** Whether some address is on the way to the server, the routes decide: doctor asks them. */
  private void takeover(VirtualServerBuilder b, InetAddress server) {
    if (!configuration.vrrpInstances().isEmpty()
        && virtual.stream().noneMatch(a -> a.getClass() == server.getClass())) {
      diagnostics.lint(
          b.at,
          "local-address-stays",
          "servers of virtual_server " + b.label() + " see an address that only this director has",
          "a takeover ends their connections",
          "virtual_ipaddress_excluded { ADDRESS dev DEVICE } in a vrrp_instance, on the way to the"
              + " servers");
    }
  }

  private void absent(VirtualServerBuilder b, InetAddress address) {
    String text = Addresses.text(address);
    diagnostics.lint(
        b.at,
        "local-address-absent",
        "no device here has " + text + ", a local address of virtual_server " + b.label(),
        "servers' answers get lost, unless a router sends them to this machine",
        "static_ipaddress { " + text + " dev DEVICE }, or a virtual_ipaddress");
  }
}
