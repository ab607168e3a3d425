package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.status.Overview;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.testing.Samples;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.report.status.OverviewRowCache.Basis;
import dev.sluice.report.status.OverviewRowCache.Changes;
import dev.sluice.report.status.OverviewRowCache.Read;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What those get who ask for the services again and again. */
class OverviewRowCacheTest {
  private final OverviewRowCache memory = new OverviewRowCache();

  /** The state of each service, by its number. */
  private final Map<Integer, String> services = new LinkedHashMap<>(Map.of(1, "up", 2, "up"));

  /** Connections that each has seen. */
  private final Map<Integer, Long> counted = new LinkedHashMap<>();

  private final List<Integer> read = new ArrayList<>();

  private static VirtualServer.Key key(int number) {
    return new VirtualServer.Key(InetAddress.ofLiteral("192.0.2." + number), 80, Protocol.TCP);
  }

  private String state(int number) {
    return services.getOrDefault(number, "");
  }

  private Overview.Service row(int number) {
    return Samples.of(
        Overview.Service.class,
        key(number).toString(),
        "192.0.2." + number,
        80,
        "tcp",
        "rr",
        "DR",
        OpenEnum.of(ServiceCondition.class, state(number)),
        false,
        Serving.MASTER,
        1,
        1,
        0,
        0,
        counted.getOrDefault(number, 0L));
  }

  /** Asks, when these were used since the last time; null: nobody has looked for long. */
  private Changes ask(long since, @Nullable Set<VirtualServer.Key> used) {
    read.clear();
    return new OverviewRowCache.Sample(memory, all(), used).since(since, this::read);
  }

  private List<Basis> all() {
    return services.keySet().stream()
        .map(n -> new Basis(key(n), state(n), Serving.MASTER, true, false))
        .toList();
  }

  private List<Read> read(Set<VirtualServer.Key> keys) {
    List<Integer> wanted = services.keySet().stream().filter(n -> keys.contains(key(n))).toList();
    read.addAll(wanted);
    return wanted.stream().map(n -> new Read(key(n), row(n))).toList();
  }

  private static List<String> names(Changes changes) {
    return changes.rows().stream().map(Overview.Service::vip).toList();
  }

  @Test
  void theFirstAnswerHasAllAndTheNextOnesTheChanges() {
    Changes first = ask(0, null);
    assertThat(first.since()).isNull();
    assertThat(names(first)).containsExactlyInAnyOrder("192.0.2.1", "192.0.2.2");

    Changes quiet = ask(first.edition(), Set.of());
    assertThat(quiet.since()).isEqualTo(first.edition());
    assertThat(quiet.rows()).isEmpty();
    assertThat(read).isEmpty();

    services.put(2, "down");
    counted.put(1, 7L);
    Changes both = ask(quiet.edition(), Set.of(key(1)));
    assertThat(names(both)).containsExactlyInAnyOrder("192.0.2.1", "192.0.2.2");
    assertThat(both.rows()).contains(row(1), row(2));

    assertThat(ask(both.edition(), Set.of(key(1))).rows()).as("used, and as before").isEmpty();
    assertThat(names(ask(quiet.edition(), Set.of()))).as("a slower reader").hasSize(2);
  }

  @Test
  void anOutdatedClientGetsAllRows() {
    Changes first = ask(0, null);
    services.put(3, "up");
    Changes more = ask(first.edition(), Set.of());
    assertThat(more.since()).as("a service came").isNull();
    assertThat(more.rows()).hasSize(3);
    services.remove(1);
    assertThat(ask(more.edition(), Set.of()).rows()).as("a service went").hasSize(2);

    Changes later = ask(more.edition(), null);
    assertThat(later.since()).as("nobody looked for long").isNull();
    assertThat(ask(Long.MAX_VALUE, Set.of()).since()).as("another daemon's").isNull();
  }

  /** Who asked gave up while the daemon was busy; what was used until then is forgotten. */
  @Test
  void afterAnUnreadSampleAllRowsAreReadAgain() {
    long first = memory.sample(all()).since(0, this::read).edition();
    long second = memory.sample(all()).since(first, this::read).edition();
    var _ = memory.sample(all());
    counted.put(1, 7L);
    Changes next = memory.sample(all()).since(second, this::read);
    assertThat(next.rows()).contains(row(1));
    assertThat(memory.sample(all()).since(next.edition(), this::read).rows()).isEmpty();
  }
}
