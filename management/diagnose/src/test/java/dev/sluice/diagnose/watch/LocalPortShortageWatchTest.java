package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.DataPlane.LocalPorts;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Ports of full NAT run short: it is said once, before the last one is gone, and when it is over.
 */
class LocalPortShortageWatchTest {
  private static final VirtualServer.Key SERVICE =
      new VirtualServer.Key(InetAddress.ofLiteral("198.51.100.1"), 80, Protocol.TCP, 0);

  private static final VirtualServer.Key OTHER =
      new VirtualServer.Key(InetAddress.ofLiteral("198.51.100.2"), 80, Protocol.TCP, 0);
  private static final RealKey SERVER = new RealKey(InetAddress.ofLiteral("10.0.0.1"), 80);

  private final List<JournalEvent> reported = new ArrayList<>();
  private final LocalPortShortageWatch watch = new LocalPortShortageWatch(reported::add);

  private final ServiceNameLookup names = ServiceNameLookup.of(EmptyConfiguration.get());

  private void look(long used) {
    watch.onSample(
        List.of(
            new LocalPorts(
                SERVER,
                Protocol.TCP,
                Map.of(SERVICE, List.of(InetAddress.ofLiteral("10.0.0.201"))),
                used,
                36_000)),
        names);
  }

  @Test
  void aServerWithFewPortsLeftIsNamedWithTheRemedy() {
    look(28_000);
    assertThat(reported).isEmpty();
    look(29_000);
    look(28_500);
    assertThat(reported)
        .singleElement()
        .isInstanceOfSatisfying(
            JournalEvent.LocalPortsScarce.class,
            e -> {
              assertThat(e.over()).isFalse();
              assertThat(e.text())
                  .contains(
                      "10.0.0.1:80/tcp",
                      "29,000 of 36,000",
                      "remedy: another local_address",
                      "net.ipv4.ip_local_port_range");
            });
    var life = ProblemLifecycle.raised(ProblemCode.LOCAL_PORTS_LOW, () -> watch.problems(names));
    assertThat(watch.problems(names)).hasSize(1);
    assertThat(watch.addresses(SERVICE)).containsExactly("10.0.0.201");
    assertThat(watch.addresses(OTHER)).isEmpty();
    look(20_000);
    assertThat(reported).hasSize(2);
    assertThat(reported.getLast())
        .isInstanceOfSatisfying(
            JournalEvent.LocalPortsScarce.class, e -> assertThat(e.over()).isTrue());
    life.assertEnded();
  }
}
