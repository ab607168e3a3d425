package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSocketDiag;
import dev.sluice.linux.netlink.TcpSocketDiag.Listener;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the masters whose strict mode drops the clients of a service on this host. Strict mode
 * alone is no problem: a gateway forwards, and the eBPF data plane gets its packets before the
 * firewall. {@link ServiceDiagnostics} calls it once a second on the core thread.
 */
final class StrictModeWatch {
  private static final int INTERVAL_TICKS = 3;

  /** The ports on which a program that listens on all addresses probably serves the VIP. */
  private static final List<Integer> WEB_PORTS = List.of(80, 443);

  private final IntFunction<List<Listener>> listeners;
  private int ticks;
  private List<Problem> problems = List.of();

  /**
   * Creates the watch.
   *
   * @param listeners returns the TCP listeners on a port, or on all ports for 0
   */
  StrictModeWatch(IntFunction<List<Listener>> listeners) {
    this.listeners = listeners;
  }

  static List<Listener> liveListeners(int port) {
    try (var sockets = TcpSocketDiag.open()) {
      return sockets.listeners(port);
    } catch (SyscallException _) {
      return List.of();
    }
  }

  void tick(DirectorView view, BooleanSupplier ipvs) {
    if (ticks++ % INTERVAL_TICKS != 0) {
      return;
    }
    Set<String> masters =
        view.instances().stream()
            .filter(i -> i.state() == VrrpState.MASTER)
            .map(VrrpStatus.Instance::name)
            .collect(Collectors.toSet());
    Map<Integer, List<Listener>> byPort = new HashMap<>();
    problems =
        view.configuration().vrrpInstances().stream()
            .filter(i ->
                masters.contains(i.name())
                    && i.election().strict()
                    && !i.held().accept()
                    && i.election().priority() != 255)
            .flatMap(i ->
                Stream.ofNullable(
                    examine(
                        i,
                        view,
                        ipvs.getAsBoolean(),
                        port -> byPort.computeIfAbsent(port, listeners::apply))))
            .toList();
  }

  private static @Nullable Problem examine(
      VrrpInstance instance,
      DirectorView view,
      boolean ipvs,
      IntFunction<List<Listener>> listeners) {
    List<TrackedObject> programs = view.configuration().programsOf(instance);
    boolean tracks =
        !instance.tracking().scripts().isEmpty() || !instance.tracking().processes().isEmpty();
    for (VirtualAddress held : instance.held().addresses()) {
      InetAddress vip = held.address();
      // The eBPF data plane forwards the clients of a service, so the VIP may be meant only for
      // them.
      boolean forwarded =
          view.activeTable().services().stream().anyMatch(s -> s.key().address().equals(vip));
      if (forwarded) {
        if (ipvs) {
          return problem(
              instance, vip, "its virtual servers, because IPVS forwards behind the firewall");
        }
      } else if (!programs.isEmpty()) {
        return problem(instance, vip, programs.getFirst().name());
      } else if (listeners.apply(0).stream().anyMatch(one -> one.address().equals(vip))) {
        return problem(instance, vip, "the program that listens on this address").criticalIf(false);
      } else if (tracks) {
        for (int port : WEB_PORTS) {
          if (listeners.apply(port).stream().anyMatch(one -> one.covers(vip))) {
            return problem(instance, vip, "the program on port " + port).criticalIf(false);
          }
        }
      }
    }
    return null;
  }

  private static Problem problem(VrrpInstance instance, InetAddress vip, String victim) {
    return ProblemCode.STRICT_MODE_DROPS.of(
        Subject.of(Subject.Kind.INSTANCE, instance.name()),
        "%s is in strict mode (vrrp_strict), which drops all packets to %s, and so the clients of %s"
            .formatted(instance.name(), Addresses.text(vip), victim));
  }

  List<Problem> problems() {
    return problems;
  }
}
