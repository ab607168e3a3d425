package dev.sluice.diagnose.machine;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.port.MachineFault;
import dev.sluice.director.port.MachineFault.Kind;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Permanent;
import java.net.InetAddress;

/** A fault of this machine that fails clients, however healthy the servers are. */
public sealed interface Obstacle {
  /** Replies of NAT and full NAT are dropped. */
  record ForwardingOff(String setting) implements Obstacle {}

  /** Nobody answers the servers' ARP requests for the local address, or another machine does. */
  record LocalAddressMissing(InetAddress address, String device) implements Obstacle {}

  /** The gateway to all servers of a service, or to its clients, does not answer. */
  record DeadGateway(NextHop.Gateway gateway) implements Obstacle {}

  /** Replies have no route to their clients. */
  record NoDefaultRoute(boolean ipv6) implements Obstacle {}

  /** The fact, without the names of services, and its remedy. */
  default Diagnosis diagnosis() {
    return switch (this) {
      case ForwardingOff(String setting) ->
          new Diagnosis(setting + " is 0", ForwardingRemedy.of(setting));
      case LocalAddressMissing(InetAddress address, String device) ->
          new Diagnosis(
              "no interface has the local_address " + Addresses.text(address),
              "correct local_address, or add it to the configuration: static_ipaddress { %s dev %s }"
                  .formatted(Addresses.text(address), device));
      case DeadGateway(NextHop.Gateway hop) ->
          new Diagnosis(
              "the gateway %s on %s does not answer"
                  .formatted(Addresses.text(hop.address()), hop.device()),
              ProblemCode.GATEWAY_UNREACHABLE.remedy());
      case NoDefaultRoute(boolean ipv6) ->
          new Diagnosis(
              "there is no " + (ipv6 ? "IPv6" : "IPv4") + " default route for replies to clients",
              Permanent.network((ipv6 ? "ip -6" : "ip") + " route add default via GATEWAY"));
    };
  }

  /** For the director; {@code needed}: clients are known to depend on it. */
  default MachineFault fault(boolean needed) {
    return new MachineFault(
        switch (this) {
          case ForwardingOff _, LocalAddressMissing _ -> Kind.SETTING;
          case DeadGateway _ -> needed ? Kind.GATEWAY : Kind.SILENT_DEFAULT_GATEWAY;
          case NoDefaultRoute _ -> needed ? Kind.SETTING : Kind.NO_DEFAULT_ROUTE;
        },
        diagnosis());
  }

  /** The problem of the services with these names. */
  default Problem problem(String services) {
    Diagnosis said = diagnosis();
    Diagnosis named = said.prefixed(services + ": ");
    return switch (this) {
      case ForwardingOff(String setting) ->
          ProblemCode.FORWARDING_OFF.of(
              Subject.of(Subject.Kind.SETTING, setting),
              services
                  + ": servers with NAT or full NAT cannot serve, because this director drops their replies while "
                  + said.fact()
                  + ". NAT is also the default: direct routing needs 'lb_kind DR', and no forwarding",
              said.remedy());
      case LocalAddressMissing missing ->
          ProblemCode.LOCAL_ADDRESS_MISSING.of(Subject.address(missing.address()), named);
      case DeadGateway(NextHop.Gateway hop) ->
          ProblemCode.GATEWAY_UNREACHABLE.of(Subject.address(hop.address()), named);
      case NoDefaultRoute(boolean ipv6) ->
          ProblemCode.GATEWAY_UNREACHABLE.of(
              Subject.of(Subject.Kind.SETTING, ipv6 ? "::/0" : "0.0.0.0/0"), named);
    };
  }
}
