package dev.sluice.diagnose.host;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.port.HostFault;
import dev.sluice.director.port.HostFault.Kind;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.PersistentFixCommands;
import java.net.InetAddress;

/**
 * A fault in this host's network setup that makes clients fail, however healthy the real servers
 * are. {@link HostFaultRules} and {@link HostFaultScanner} find these faults. Each one can be
 * converted into a {@link Problem} for the operator and a {@link HostFault} for the director.
 */
public sealed interface HostFaultCause {
  /** IP forwarding is off, so the replies of NAT and full NAT are dropped. */
  record ForwardingOff(String setting) implements HostFaultCause {}

  /**
   * No interface has the local address of full NAT. Nobody answers the servers' ARP requests for
   * it, or another host does.
   */
  record LocalAddressMissing(InetAddress address, String device) implements HostFaultCause {}

  /** The gateway to all servers of a service, or to its clients, does not answer. */
  record DeadGateway(NextHop.Gateway gateway) implements HostFaultCause {}

  /** Replies have no route to their clients. */
  record NoDefaultRoute(boolean ipv6) implements HostFaultCause {}

  /**
   * Returns a description of the fault and its remedy, without the names of the affected services.
   */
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
              PersistentFixCommands.network(
                  (ipv6 ? "ip -6" : "ip") + " route add default via GATEWAY"));
    };
  }

  /**
   * Returns this fault in the form that the director takes as input.
   *
   * @param needed whether clients are known to depend on the gateway or the default route
   */
  default HostFault fault(boolean needed) {
    return new HostFault(
        switch (this) {
          case ForwardingOff _, LocalAddressMissing _ -> Kind.SETTING;
          case DeadGateway _ -> needed ? Kind.GATEWAY : Kind.SILENT_DEFAULT_GATEWAY;
          case NoDefaultRoute _ -> needed ? Kind.SETTING : Kind.NO_DEFAULT_ROUTE;
        },
        diagnosis());
  }

  /**
   * Returns this fault as a problem for the operator.
   *
   * @param services the names of the affected services, as one text
   */
  default Problem problem(String services) {
    Diagnosis diagnosis = diagnosis();
    Diagnosis named = diagnosis.prefixed(services + ": ");
    return switch (this) {
      case ForwardingOff(String setting) ->
          ProblemCode.FORWARDING_OFF.of(
              Subject.of(Subject.Kind.SETTING, setting),
              services
                  + ": servers with NAT or full NAT cannot serve, because this director drops their replies while "
                  + diagnosis.fact()
                  + ". NAT is also the default: direct routing needs 'lb_kind DR', and no forwarding",
              diagnosis.remedy());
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
