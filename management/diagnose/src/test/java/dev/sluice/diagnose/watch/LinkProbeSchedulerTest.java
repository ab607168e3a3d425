package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.diagnose.symptom.LinkFaultProbe;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LinkProbeSchedulerTest {
  private static final long SECOND = 1_000_000_000L;

  private final LinkedBlockingQueue<Runnable> core = new LinkedBlockingQueue<>();
  private final List<LinkFaultProbe.Result> answers = new ArrayList<>();
  private final ServiceTable table = ServiceTable.empty();
  private Set<InetAddress> held = Set.of();
  private final LinkProbeScheduler watch =
      new LinkProbeScheduler(core::add, () -> held, answers::add, _ -> {});

  @Test
  void aRouterWhoseAdvertsAreDroppedIsProbedAtOnce() throws Exception {
    InetAddress router = address("192.0.2.1");
    tick(Set.of(), 100);
    look();
    tick(Set.of(router), 101);
    look();
    assertThat(answers).hasSize(2);
  }

  @Test
  void aProbeDuringWhichAnAddressHasMovedAwayIsIgnored() throws Exception {
    held = Set.of(address("127.0.0.1"));
    tick(Set.of(), 100);
    held = Set.of();
    look();
    assertThat(answers).isEmpty();
    tick(Set.of(), 101);
    look();
    assertThat(answers).hasSize(1);
  }

  private void tick(Set<InetAddress> routers, long second) {
    watch.tick(table, routers, second * SECOND);
  }

  private void look() throws InterruptedException {
    Runnable answer = core.poll(30, TimeUnit.SECONDS);
    assertThat(answer).as("a look").isNotNull();
    answer.run();
  }

  private static InetAddress address(String text) throws UnknownHostException {
    return InetAddress.getByName(text);
  }
}
