package dev.sluice.bench.packet;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.process.ThreadScheduling;
import java.util.List;

/**
 * Runs a packet benchmark inside a temporary network namespace, pinned to one processor. The BPF
 * programs look up routes even under {@code BPF_PROG_TEST_RUN}, so the namespace has a default
 * route to the clients, and a static neighbor entry for its gateway.
 */
final class TestRunNetwork {
  private static final String GATEWAY = "192.0.2.254";
  private static final String GATEWAY6 = "2001:db8::fe";

  private TestRunNetwork() {}

  /** Runs the measurement in there, on one processor. */
  static void around(Runnable measurement) {
    try (Lab lab = Lab.open()) {
      LabHost host = lab.segment("outside").join(lab.host("bench"), "192.0.2.1/24");
      host.sysctl("net.ipv4.ip_forward", "1");
      host.sysctl("net.ipv6.conf.all.forwarding", "1");
      host.ip("addr", "add", "2001:db8::1/64", "dev", "eth0", "nodad");
      for (String gateway : List.of(GATEWAY, GATEWAY6)) {
        host.ip("neigh", "add", gateway, "lladdr", "02:00:00:00:00:fe", "dev", "eth0");
      }
      host.ip("route", "add", "default", "via", GATEWAY);
      host.ip("-6", "route", "add", "default", "via", GATEWAY6);
      Object _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                ThreadScheduling.affinity(List.of(Runtime.getRuntime().availableProcessors() - 1));
                measurement.run();
                return "";
              });
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("the measurement failed", e);
    }
  }
}
