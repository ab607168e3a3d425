package dev.sluice.cli.change;

import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSockets;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Corrects the directors' count of a local server's connections by this machine's sockets at the
 * VIPs. The directors give up on idle connections after {@code drain_idle}, and wait that long for
 * one whose end they have missed. A container's sockets are not visible, so an empty table proves
 * something only for a service whose sockets were seen before.
 */
final class LocalConnections {
  /** A service's address, as the status has it, and its port. */
  record End(String vip, int port) {}

  private final Set<End> services;
  private final boolean onlyTcp;
  private final Supplier<List<End>> sockets;
  private final Set<End> seen = new HashSet<>();
  private boolean wasEmpty;

  /**
   * @param services the TCP services that have a server on this machine
   * @param onlyTcp whether no other service has one
   * @param sockets the local end of each open connection
   */
  LocalConnections(Set<End> services, boolean onlyTcp, Supplier<List<End>> sockets) {
    this.services = services;
    this.onlyTcp = onlyTcp;
    this.sockets = sockets;
  }

  /** For the servers with these addresses. It reads the sockets once, before they are drained. */
  static LocalConnections of(StatusReport status, List<String> servers) {
    List<StatusReport.Service> served =
        status.services().stream()
            .filter(s -> s.reals().stream().anyMatch(real -> servers.contains(real.address())))
            .toList();
    var connections =
        new LocalConnections(
            served.stream()
                .filter(LocalConnections::isTcp)
                .map(service -> new End(service.vip(), service.port()))
                .collect(Collectors.toSet()),
            served.stream().allMatch(LocalConnections::isTcp),
            LocalConnections::readSockets);
    long _ = connections.count();
    return connections;
  }

  private static boolean isTcp(StatusReport.Service service) {
    return service.protocol().equalsIgnoreCase("tcp");
  }

  private static List<End> readSockets() {
    List<End> ends = new ArrayList<>();
    try (TcpSockets table = TcpSockets.open()) {
      var _ =
          table.connections((InetSocketAddress local) ->
              ends.add(new End(Addresses.text(local.getAddress()), local.getPort())));
    } catch (SyscallException e) {
      // Without sock_diag no socket is ever seen, so the directors' count decides.
      return List.of();
    }
    return ends;
  }

  private long count() {
    List<End> open = sockets.get().stream().filter(services::contains).toList();
    seen.addAll(open);
    return open.size();
  }

  /** Whether the sockets of all services are visible, so that none can be left unnoticed. */
  boolean areVisible() {
    return onlyTcp && seen.containsAll(services);
  }

  /** The daemon's answer, with the connections that are really left. Call it once for each. */
  ServerWaitAnswer correct(ServerWaitAnswer answer) {
    long open = count();
    // Twice, as a handshake may have been under way.
    boolean empty = open == 0 && wasEmpty && areVisible();
    wasEmpty = open == 0;
    if (answer.futile()) {
      return answer;
    }
    List<String> reasons = new ArrayList<>(answer.waitingFor());
    reasons.removeIf(reason -> reason.endsWith(ServerWaitAnswer.LEFT));
    if (open > 0) {
      long left = areVisible() ? open : Math.max(open, answer.connections());
      reasons.addFirst(
          (left == 1 ? "1 connection is" : left + " connections are") + ServerWaitAnswer.LEFT);
      return new ServerWaitAnswer(
          /* done= */ false, /* futile= */ false, left, 0, reasons, List.of());
    }
    return (empty || (answer.done() && areVisible())) && reasons.isEmpty()
        ? new ServerWaitAnswer(
            /* done= */ true,
            /* futile= */ false,
            0,
            0,
            List.of(),
            answer.idle() > 0 ? List.of() : answer.notes())
        : answer;
  }
}
