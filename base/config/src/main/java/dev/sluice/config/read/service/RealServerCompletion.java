package dev.sluice.config.read.service;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.check.CheckSettings;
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
    this.checkers = new CheckerCompletion(config, context, scripts);
  }

  /** What tells the real servers of a service apart. */
  record Endpoint(InetAddress address, int port) {}

  /**
   * The real servers of a virtual server.
   *
   * @param alerts whether mail tells of those that do not say so themselves
   * @param sources gets the blocks that stand for servers which are looked up
   */
  List<RealServer> complete(
      VirtualServerBuilder b, ServiceAddresses front, boolean alerts, List<ServerSource> sources) {
    List<RealServer> result = new ArrayList<>(b.reals.size());
    Map<Endpoint, RealServerBuilder> seen = HashMap.newHashMap(b.reals.size());
    for (RealServerBuilder r : b.reals) {
      RealServer real = real(b, front, r, alerts);
      if (real == null) {
        continue;
      }
      ServerSource.Origin origin = r.written().origin;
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
      VirtualServerBuilder b, ServiceAddresses front, RealServerBuilder r, boolean alerts) {
    ForwardingMethod method =
        r.method != null ? r.method : b.method != null ? b.method : ForwardingMethod.NAT;
    int port = r.port;
    boolean direct = method == ForwardingMethod.DR || method == ForwardingMethod.TUN;
    if (!method.crossesFamilies() && r.address instanceof Inet4Address != front.ipv4()) {
      diagnostics.error(
          r.at,
          "address-family",
          "real_server " + Addresses.text(r.address) + " is not of the family of its service",
          "it is left out",
          "only lb_kind FNAT and TUN can cross families");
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
          "the port is cleared",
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
    CheckerCompletion.Checkers checks = checkers.complete(b, r, port == 0 ? firstPort(b) : port);
    RealServerBuilder.Details details = r.written();
    return new RealServer(
        r.address,
        port,
        r.weight != null ? r.weight : b.weight,
        way(b, r.address, method, details.tunnel != null ? details.tunnel : b.tunnel),
        details.upperThreshold == 0 && details.lowerThreshold == 0
            ? RealServer.Thresholds.none()
            : new RealServer.Thresholds(details.upperThreshold, details.lowerThreshold),
        r.inhibitOnFailure != null ? r.inhibitOnFailure : b.inhibitOnFailure,
        CheckSettings.resolve(r.checkSettings, b.checkSettings).startsDown(),
        checks.checkers(),
        checks.bfdChecks(),
        scripts.notification(
            details.notifyUp,
            details.notifyDown,
            details.smtpAlert != null ? details.smtpAlert : alerts,
            details.snmpName),
        null,
        details.name);
  }

  /** How packets reach a server of a service. */
  static Forwarding way(
      VirtualServerBuilder b, InetAddress server, ForwardingMethod method, Tunnel tunnel) {
    return b.fullNat == null ? Forwarding.by(method, tunnel) : b.fullNat.to(server, method, tunnel);
  }

  /** The port at which a server without one is checked: of the group's first entry. */
  private int firstPort(VirtualServerBuilder b) {
    if (b.head instanceof VirtualServerBuilder.Head.Group(String name)) {
      VirtualServerGroups.Builder group = config.serverGroups.get(name);
      if (group != null
          && !group.entries.isEmpty()
          && group.entries.getFirst()
              instanceof VirtualServerGroup.Entry.Range(var _, var _, int port)) {
        return port;
      }
    }
    return 0;
  }
}
