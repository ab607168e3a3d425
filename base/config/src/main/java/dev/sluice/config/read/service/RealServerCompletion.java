package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.FullNatKeywords.PROXY_PROTOCOL;
import static dev.sluice.config.read.service.RealServerKeywords.LVS_METHOD;
import static dev.sluice.config.read.service.ServiceKeywords.PROTOCOL;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.check.CheckTarget;
import dev.sluice.config.read.check.CheckerCompletion;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Real servers after reading: what they inherit, and ports that fit the way packets are sent. */
final class RealServerCompletion {
  private final ConfigurationBuilder config;
  private final Diagnostics diagnostics;
  private final Scripts scripts;
  private final ConfigEnvironment machine;
  private final CheckerCompletion checkers;

  RealServerCompletion(ConfigurationBuilder config, Context context, Scripts scripts) {
    this.config = config;
    this.diagnostics = context.diagnostics();
    this.scripts = scripts;
    this.machine = context.environment();
    this.checkers =
        new CheckerCompletion(
            config.trackers.files, config.trackers.bfds, config.certificate, context, scripts);
  }

  /** What tells the real servers of a service apart. */
  record Endpoint(InetAddress address, int port) {}

  /**
   * The real servers of a virtual server.
   *
   * @param sources gets the blocks that stand for servers which are looked up
   */
  List<RealServer> complete(
      VirtualServerBuilder b,
      ServiceAddresses front,
      FullNatCompletion fullNat,
      List<ServerSource> sources) {
    List<RealServer> result = new ArrayList<>(b.reals.size());
    Map<Endpoint, RealServerBuilder> seen = HashMap.newHashMap(b.reals.size());
    for (RealServerBuilder r : b.reals) {
      RealServer real = real(b, front, r, fullNat);
      if (real == null) {
        continue;
      }
      ServerSource.Origin origin = r.origin;
      if (origin != null) {
        sources.add(source(origin, real, r));
        continue;
      }
      RealServerBuilder first = seen.putIfAbsent(new Endpoint(real.address(), real.port()), r);
      if (first != null) {
        diagnostics.error(
            r.at,
            "duplicate-real",
            "real_server " + Addresses.text(real.address()) + " " + real.port() + " is given twice",
            "the second one is left out",
            "",
            Diagnostics.first(Diagnostics.position(first.at)));
        continue;
      }
      result.add(real);
    }
    return result;
  }

  private ServerSource source(
      ServerSource.Origin origin, RealServer template, RealServerBuilder r) {
    if (origin.kind() == ServerSource.Kind.FILE
        && !machine.file(Path.of(origin.name())).regular()) {
      diagnostics.lint(
          r.at,
          "no-server-file",
          "there is no file " + origin.name(),
          "its servers are added when it appears",
          "correct the path, or start the program that writes it");
    }
    if (!template.bfdChecks().isEmpty()
        || template.checkers().stream().anyMatch(c -> c instanceof Checker.Misc)) {
      diagnostics.error(
          r.at,
          "source-check",
          "MISC_CHECK and BFD_CHECK are specific to one server, but real_server "
              + origin.label()
              + " has many",
          "they are left out",
          "a check that connects to each server, such as TCP_CHECK");
    }
    return new ServerSource(
        origin, template, origin.kind() == ServerSource.Kind.SRV && r.port != 0);
  }

  private @Nullable RealServer real(
      VirtualServerBuilder b,
      ServiceAddresses front,
      RealServerBuilder r,
      FullNatCompletion fullNat) {
    LbKind.Value kind = r.get(LVS_METHOD);
    ForwardingMethod method = kind.method();
    int port = r.port;
    boolean direct = method == ForwardingMethod.DR || method == ForwardingMethod.TUN;
    if (!method.crossesFamilies() && r.address instanceof Inet4Address != front.ipv4()) {
      diagnostics.error(
          r.at,
          "address-family",
          "real_server "
              + Addresses.text(r.address)
              + " has a different address family from its service",
          "it is left out",
          "only lb_kind FNAT and TUN can mix IPv4 and IPv6 (" + FullNat.CAVEAT + ")");
      return null;
    }
    LinkLocalLint.lint(diagnostics, r.at, "real_server", r.address);
    if (b.head instanceof VirtualServerBuilder.Head.Address address) {
      if (direct && port != 0 && port != address.port()) {
        diagnostics.warning(
            r.at,
            "direct-port",
            "with " + method + " the port cannot change: " + port + " is not " + address.port(),
            address.port() + " is used",
            "write the service's port; with NAT it may differ");
        port = address.port();
      } else if (port == 0) {
        port = address.port();
      }
    } else if (b.head instanceof VirtualServerBuilder.Head.Mark && direct && port != 0) {
      diagnostics.warning(
          r.at,
          "fwmark-port",
          "with an fwmark service and " + method + " a real server has no port",
          "the port is ignored",
          "");
      port = 0;
    } else if (b.head instanceof VirtualServerBuilder.Head.Group && direct && port != 0) {
      Integer asked = front.otherPort(port);
      boolean named = asked != null && asked != 0;
      if (asked != null || front.marks()) {
        diagnostics.warning(
            r.at,
            "direct-port",
            "with "
                + method
                + " the port cannot change"
                + (named ? ": " + port + " is not " + asked : ", and clients choose it"),
            port + " is checked, and clients get " + (named ? asked : "theirs"),
            "write the port of the group, or none; with NAT it may differ");
      }
    }
    CheckerCompletion.Checkers checks =
        checkers.complete(r.takeCheckers(), target(b, r.address, port, method));
    return RealServerKeywords.build(r, port, fullNat.to(r.address, kind), checks, scripts);
  }

  /** The checks of a group's server take the address and the port of its first entry. */
  private CheckTarget target(
      VirtualServerBuilder b, InetAddress server, int port, ForwardingMethod method) {
    InetAddress vip =
        b.head instanceof VirtualServerBuilder.Head.Address head ? head.address() : null;
    int checked = port;
    ServiceGroupBuilder group =
        b.head instanceof VirtualServerBuilder.Head.Group(String name)
            ? config.serverGroups.get(name)
            : null;
    if (group != null && group.entries.getFirst() instanceof VirtualServerGroup.Entry.Range first) {
      vip = first.first();
      checked = port == 0 ? first.port() : port;
    }
    // Where clients come with a PROXY header, the server takes nobody without one.
    boolean header =
        method == ForwardingMethod.FULLNAT
            && (b.get(PROTOCOL) == Protocol.TCP || b.matchesTcp())
            && b.get(PROXY_PROTOCOL).isHeader();
    return new CheckTarget(
        server,
        checked,
        method,
        vip,
        header ? b.get(PROXY_PROTOCOL) : ClientAddress.HIDDEN,
        List.of());
  }
}
