package dev.sluice.director.change;

import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.api.override.ServiceChange.Operation.MAINTENANCE;
import static dev.sluice.api.override.ServiceChange.Operation.RESET;
import static dev.sluice.api.override.ServiceChange.Operation.UNDRAIN;
import static dev.sluice.director.change.Directors.SHARES;
import static dev.sluice.director.change.Directors.drained;
import static dev.sluice.director.change.Directors.real;
import static dev.sluice.director.change.Directors.restarted;
import static dev.sluice.director.change.Directors.talk;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A server that is in many services is drained by a single override. */
class ManyServicesDrainTest {
  private static final String HOST = "192.0.2.21";
  private static final int SERVICES = 120;

  enum Mode {
    ALONE,
    SHARED,
    LOCAL
  }

  private final TestDirector a = new TestDirector();
  private final TestDirector b = new TestDirector("lb2", DirectorOptions.DEFAULT);
  private Mode mode = Mode.SHARED;

  /** Services on the ports from 1 on, whose servers have the port of their service. */
  private String file(int services, int servers) {
    var text = new StringBuilder(mode == Mode.ALONE ? "" : SHARES);
    for (int port = 1; port <= services; port++) {
      text.append("virtual_server 192.0.2.10 %d {\nlb_kind DR\nprotocol TCP\n".formatted(port));
      for (int n = 1; n <= servers; n++) {
        text.append("real_server 192.0.2.%d %d {\nname web%d\n}\n".formatted(20 + n, port, n));
      }
      text.append("}\n");
    }
    return text.toString();
  }

  private void start(Mode how, int services, int servers) {
    mode = how;
    for (TestDirector one : List.of(b, a)) {
      one.configure(file(services, servers)).give(new DirectorInput.FileComplete());
    }
    exchange();
  }

  private void exchange() {
    if (mode != Mode.ALONE) {
      talk(a, b);
    }
  }

  private ServiceChangesAnswer attempt(ServiceChange change) {
    a.change(new ServiceChanges(List.of(change), false, null, "ann", mode == Mode.LOCAL));
    exchange();
    return a.last(DirectorEffect.RespondToChange.class).response();
  }

  private ServiceChangesAnswer order(ServiceChange change) {
    ServiceChangesAnswer answer = attempt(change);
    assertThat(answer.refused()).isNull();
    return answer;
  }

  private void assertDrained(int count) {
    assertThat(drained(a)).hasSize(count);
    assertThat(drained(b)).isEqualTo(mode == Mode.SHARED ? drained(a) : List.of());
  }

  /** Lets a hear a peer whose release skips compact drains. */
  private void hearOlderPeer() {
    DirectorSummary now = b.told();
    var older = new SharedChangesReport(true, now.changes().known(), Map.of(), "", false);
    a.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, withChanges(now, older)));
  }

  private static DirectorSummary withChanges(DirectorSummary summary, SharedChangesReport changes) {
    return new DirectorSummary(
        summary.name(),
        summary.handingOver(),
        summary.assistingHandover(),
        summary.syncDaemon(),
        summary.routers(),
        summary.announced(),
        summary.tables(),
        summary.site(),
        summary.siteCommands(),
        summary.health(),
        summary.handover(),
        summary.serverUsage(),
        summary.drainStatus(),
        summary.report(),
        changes,
        summary.arrivals(),
        summary.primaries(),
        summary.serversWithoutVip(),
        summary.paths());
  }

  @ParameterizedTest
  @EnumSource(names = {"ALONE", "SHARED"})
  @Tag("long")
  void moreDrainsThanTheLimitOfOverridesSurviveARestart(Mode how) {
    start(how, 1_100, 11);
    a.change(
        new ServiceChanges(
            IntStream.range(1, 10).mapToObj(n -> real(MAINTENANCE, "web" + n)).toList(),
            false,
            null,
            "ann",
            mode == Mode.LOCAL));
    exchange();
    assertThat(order(real(DRAIN, "web10")).changes()).endsWith("and 1095 more");
    assertDrained(11_000);
    assertThat(a.view().overrides().redacted()).hasSize(10);
    var stored = a.last(DirectorEffect.StoreOverrides.class);
    assertThat(stored.overrides().all().size() + stored.shared().size()).isLessThanOrEqualTo(20);
    TestDirector next = restarted(a, file(1_100, 11));
    assertThat(next.view().overrides()).isEqualTo(a.view().overrides());
    assertThat(drained(next)).hasSize(11_000);

    order(real(UNDRAIN, HOST));
    order(real(RESET, "web2"));
    assertDrained(8_800);
    assertThat(a.last(DirectorEffect.StoreOverrides.class).shared()).hasSizeLessThan(20);
    order(ServiceChange.of(RESET, null, null));
    assertDrained(0);
  }

  @ParameterizedTest
  @EnumSource
  void partsOfTheDrainCanBeEnded(Mode how) {
    start(how, SERVICES, 2);
    order(real(DRAIN, HOST));
    order(ServiceChange.of(UNDRAIN, "192.0.2.10:1", HOST));
    order(ServiceChange.of(RESET, "192.0.2.10:2", "web1"));
    order(real(UNDRAIN, HOST + ":3"));
    order(ServiceChange.of(UNDRAIN, "192.0.2.10:4", null));
    assertDrained(SERVICES - 4);
    assertThat(drained(restarted(a, file(SERVICES, 2)))).isEqualTo(drained(a)).startsWith("21:5");

    start(how, SERVICES + 1, 2);
    assertDrained(SERVICES - 3);
    order(ServiceChange.of(DRAIN, "192.0.2.10:1", HOST));
    assertDrained(SERVICES - 2);
    order(real(MAINTENANCE, HOST));
    assertDrained(SERVICES + 1);
    assertThat(a.view().overrides().redacted()).allMatch(o -> "maintenance".equals(o.admin()));
    order(real(UNDRAIN, "web1"));
    assertDrained(0);
    assertThat(a.view().overrides().isEmpty()).isTrue();
  }

  /** Gives all services the same server ports, and web1 this name. */
  private void reloadWithOnePort(String name) {
    String text = file(SERVICES, 2).replaceAll("(real_server \\S+) \\d+", "$1 80");
    for (TestDirector one : List.of(b, a)) {
      one.configure(text.replace("web1", name).replace("DR", "NAT"))
          .give(new DirectorInput.FileComplete());
    }
    exchange();
  }

  @ParameterizedTest
  @EnumSource
  void aRenamedServerStaysDrained(Mode how) {
    mode = how;
    reloadWithOnePort("web1");
    order(real(DRAIN, "web1"));
    order(ServiceChange.of(UNDRAIN, "192.0.2.10:1", "web1"));
    reloadWithOnePort("www1");
    reloadWithOnePort("www1"); // by now, the directors know that neither has the old name
    assertDrained(SERVICES - 1);
    order(real(UNDRAIN, "www1"));
    reloadWithOnePort("web1");
    assertDrained(0);
    assertThat(a.view().overrides().isEmpty()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aNarrowerDrainDoesNotEndTheDrainOfTheAddress(Mode how) {
    mode = how;
    reloadWithOnePort("web1");
    order(real(DRAIN, HOST));
    order(real(MAINTENANCE, HOST + ":80"));
    start(how, SERVICES, 2);
    assertDrained(SERVICES);
    order(real(UNDRAIN, "web1"));
    assertDrained(0);
    assertThat(a.view().overrides().compact().all())
        .noneMatch(d -> HOST.equals(d.override().real()));
  }

  @Test
  void aBrokenPromiseCancelsTheWholeDrainOfAName() {
    reloadWithOnePort("web1");
    a.change(real(DRAIN, "web1").keeping(1));
    b.pass(1_000);
    b.change(real(DRAIN, "web2").keeping(1));
    exchange();
    assertDrained(SERVICES);
    assertThat(drained(a)).containsOnly("21:80");
  }

  @Test
  void aLocalDrainIsNotSharedByALaterException() {
    start(Mode.LOCAL, SERVICES, 2);
    order(real(DRAIN, HOST));
    a.change(ServiceChange.of(UNDRAIN, "192.0.2.10:1", HOST));
    exchange();
    assertDrained(SERVICES - 1);
    b.change(real(UNDRAIN, HOST));
    exchange();
    assertDrained(0);
  }

  @Test
  void theDeadlineAppliesAndTheDrainEndsWithItsServer() {
    start(Mode.SHARED, SERVICES, 2);
    order(new ServiceChange(DRAIN, null, "web2", null, 60L, ServiceChange.Then.DROP, null));
    b.pass(60_000);
    assertThat(b.view().plan().pools().values())
        .allMatch(service -> service.realServers().getLast().admin() == AdminState.LEFT);
    start(Mode.SHARED, SERVICES, 1);
    start(Mode.SHARED, SERVICES, 1);
    start(Mode.SHARED, SERVICES, 2);
    assertDrained(0);
  }

  @Test
  void concurrentDrainsKeepThePromisedServer() {
    start(Mode.SHARED, SERVICES, 2);
    a.change(real(DRAIN, "web1").keeping(1));
    b.pass(1_000);
    b.change(real(DRAIN, "web2").keeping(1));
    exchange();
    assertDrained(SERVICES);
    assertThat(drained(a)).allMatch(server -> server.startsWith("21:"));
  }

  @Test
  @Tag("long")
  void anOlderPeerGetsWhatFitsItsLimitAndIsNamedBeyondIt() {
    start(Mode.SHARED, 5_001, 2);
    hearOlderPeer();
    a.change(real(DRAIN, "web1"));
    assertThat(a.told().changes().known().all())
        .hasSize(5_001)
        .allMatch(change -> change.item().aspect() == SharedChange.Aspect.ADMIN);
    a.change(real(DRAIN, "web2"));
    assertThat(drained(a)).hasSize(10_002);
    assertThat(a.last(DirectorEffect.RespondToChange.class).response().peers())
        .singleElement()
        .matches(peer -> peer.reason().contains("web2 is not drained there"));
    assertThat(
            a.change(
                    new ServiceChange(
                        ServiceChange.Operation.SET, null, "web2", 5, null, null, null))
                .refused())
        .contains("more than 10000 runtime overrides", "--service");
  }

  @Test
  @Tag("long")
  void aServerInOneServiceCanBeDrainedAtTheLimit() {
    start(Mode.SHARED, 1_000, 10);
    a.configure(file(1_000, 10).replaceFirst("real_server", "real_server 192.0.2.99 1 {\n}\n$0"));
    hearOlderPeer();
    IntStream.rangeClosed(1, 10).forEach(n -> a.change(real(DRAIN, "web" + n)));
    a.change(real(DRAIN, "192.0.2.99"));
    assertThat(drained(a)).hasSize(10_001);
  }

  @Test
  @Tag("long")
  void aLastResortDoesNotKeepOtherServersFromBeingCounted() {
    start(Mode.SHARED, 1_000, 11);
    a.change(real(DRAIN, "web1"));
    IntStream.rangeClosed(2, 11)
        .forEach(n -> a.change(real(DRAIN, "web" + n).withLastResort(true)));
    assertThat(a.told().serverUsage().rows())
        .filteredOn(row -> row.id().server().address().getHostAddress().equals(HOST))
        .hasSize(1_000);
  }

  /** 0.4.0 reads neither the compact drain nor the mark of its stand-in. */
  @ParameterizedTest
  @EnumSource
  void theStoredFormDrainsWithoutCompactDrains(Mode how) {
    start(how, SERVICES, 2);
    order(real(UNDRAIN, HOST));
    order(real(DRAIN, "web1"));
    order(ServiceChange.of(UNDRAIN, "192.0.2.10:7", HOST));
    var stored = a.last(DirectorEffect.StoreOverrides.class);
    var older = new TestDirector();
    older.give(
        new DirectorInput.ChangesRestored(
            new DirectorEffect.StoreOverrides(
                RuntimeOverrides.NONE.with(stored.overrides().all()),
                stored.shared().stream().filter(c -> c.item().aspect().hasTarget()).toList(),
                stored.orders().stream()
                    .map(o -> new AddressOrder(o.real(), o.address(), o.value(), o.servers(), null))
                    .toList())));
    assertThat(drained(older.configure(file(SERVICES, 2))))
        .hasSize(SERVICES - 1)
        .isEqualTo(drained(a));
  }
}
