package dev.sluice.director.change;

import static dev.sluice.api.override.ServiceChange.Operation.ADD;
import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.api.override.ServiceChange.Operation.MAINTENANCE;
import static dev.sluice.api.override.ServiceChange.Operation.REMOVE;
import static dev.sluice.api.override.ServiceChange.Operation.RESET;
import static dev.sluice.api.override.ServiceChange.Operation.UNDRAIN;
import static dev.sluice.director.change.Directors.SHARES;
import static dev.sluice.director.change.Directors.drained;
import static dev.sluice.director.change.Directors.real;
import static dev.sluice.director.change.Directors.restarted;
import static dev.sluice.director.change.Directors.talk;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.ip;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.SharedChange;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An order that names no service covers those that are added later. */
class LaterServicesTest {
  private static final String HOST = "192.0.2.21";

  enum Mode {
    ALONE,
    SHARED,
    LOCAL
  }

  private final TestDirector a = new TestDirector();
  private final TestDirector b = new TestDirector("lb2", DirectorOptions.DEFAULT);
  private Mode mode = Mode.SHARED;

  private static String at(int... ports) {
    return Arrays.stream(ports)
        .mapToObj(port ->
            service().replace("21 80 {", "21 80 {\nname web1").replace(" 80 ", " " + port + " "))
        .collect(Collectors.joining());
  }

  private String file(String services) {
    return (mode == Mode.ALONE ? "" : SHARES) + services;
  }

  private void start(Mode how, String services) {
    mode = how;
    a.configure(file(services));
    b.configure(file(services));
  }

  private void reload(String services) {
    for (TestDirector one : List.of(b, a)) {
      one.configure(file(services)).give(new DirectorInput.FileComplete());
      exchange();
    }
  }

  private void exchange() {
    if (mode != Mode.ALONE) {
      talk(a, b);
    }
  }

  private ServiceChangesAnswer order(ServiceChange... changes) {
    a.change(new ServiceChanges(List.of(changes), false, null, "ann", mode == Mode.LOCAL));
    exchange();
    ServiceChangesAnswer answer = a.last(DirectorEffect.RespondToChange.class).response();
    assertThat(answer.refused()).isNull();
    return answer;
  }

  private void assertDrained(String... servers) {
    assertThat(drained(a)).containsExactly(servers);
    assertThat(drained(b)).isEqualTo(mode == Mode.SHARED ? List.of(servers) : List.of());
  }

  @ParameterizedTest
  @EnumSource
  void aReloadIsCoveredUntilTheUndrain(Mode how) {
    start(how, at(80));
    order(real(MAINTENANCE, HOST));
    assertThat(drained(restarted(a, file(at(80, 81))))).containsExactly("21:80", "21:81");
    a.forget();
    reload(at(80, 81));
    assertDrained("21:80", "21:81");
    reload(at(82));
    assertDrained("21:82");
    reload(at(80, 82));
    assertDrained("21:80", "21:82");
    assertThat(a.all(DirectorEffect.ApplyTable.class))
        .flatMap(e -> e.table().services())
        .flatMap(ServiceTable.Service::reals)
        .filteredOn(real -> real.key().address().equals(ip(HOST)))
        .isNotEmpty()
        .allMatch(real -> real.weight() == 0);

    order(real(UNDRAIN, "web1"));
    reload(at(80, 81, 82, 83));
    assertDrained();
  }

  @ParameterizedTest
  @EnumSource
  void whatACommandAddsIsCovered(Mode how) {
    start(how, at(80) + service("192.0.2.11", "", TWO));
    order(real(DRAIN, HOST));
    var add = new ServiceChange(ADD, null, null, null, null, null, at(81));
    assertThat(order(add).note()).contains("21:81", "gets no clients");
    order(ServiceChange.of(REMOVE, "192.0.2.10:81", null));
    order(add, ServiceChange.of(ADD, "192.0.2.11", HOST));
    assertDrained("21:80", "21:80", "21:81");

    order(real(RESET, HOST));
    reload(at(80, 82));
    assertDrained();
  }

  @ParameterizedTest
  @EnumSource
  void aDiscoveredServerIsCoveredWithTheSameDeadline(Mode how) {
    start(how, at(80) + at(81).replace(HOST, "192.0.2.23"));
    order(new ServiceChange(DRAIN, null, HOST, null, 600L, ServiceChange.Then.RESET, null));
    a.give(new DirectorInput.Discovered(TestDirector.of(at(81)).view().plan().pools()));
    assertThat(drained(a)).containsExactly("21:80", "21:81");
    assertThat(a.view().overrides().all())
        .map(ServiceOverride::deadline)
        .containsOnly("2026-11-01T12:10:00Z");
  }

  @ParameterizedTest
  @EnumSource
  void anUndrainInOneServiceLastsAndThatInTheLastEndsTheCommand(Mode how) {
    start(how, at(80, 81));
    order(real(DRAIN, HOST), ServiceChange.of(UNDRAIN, "192.0.2.10:80", HOST));
    reload(at(80, 81, 82));
    assertDrained("21:81", "21:82");

    order(real(UNDRAIN, HOST + ":81"));
    assertDrained("21:82");
    order(ServiceChange.of(UNDRAIN, "192.0.2.10:82", HOST));
    reload(at(80, 81, 82, 83));
    assertDrained();
  }

  @ParameterizedTest
  @EnumSource
  void aNameAPortOrAServiceLimitsTheCommand(Mode how) {
    start(how, at(80));
    order(real(DRAIN, "web1"), real(DRAIN, "192.0.2.22:80"));
    reload(at(80, 81) + at(82).replace("web1", "other") + service("192.0.2.11", "", TWO));
    assertDrained("21:80", "22:80", "21:81", "22:80");

    order(ServiceChange.of(RESET, null, null), ServiceChange.of(DRAIN, "192.0.2.10:80", HOST));
    reload(at(80, 83));
    assertDrained("21:80");
  }

  @Test
  void anUndrainEndsWhatAPeerHasCoveredMeanwhile() {
    start(Mode.SHARED, at(80));
    order(real(DRAIN, HOST));
    a.change(real(UNDRAIN, HOST));
    b.pass(5_000);
    assertThat(drained(b.configure(file(at(80, 81))))).hasSize(2);
    exchange();
    assertDrained();
  }

  @Test
  void aPeerWithOnlyAnotherPortIsCovered() {
    a.configure(file(at(80)));
    b.configure(file(at(81)));
    order(real(DRAIN, HOST));
    assertThat(drained(b)).containsExactly("21:81");
    b.change(real(UNDRAIN, HOST));
    exchange();
    assertDrained();
  }

  @Test
  void aPeerThatKnowsNoTermsGetsEachPortAndAnUpgradeRestoresThem() {
    start(Mode.SHARED, at(80));
    order(real(DRAIN, HOST));
    a.configure(file(at(80, 81)));
    List<SharedChange> bare =
        a.told().changes().known().all().stream()
            .map(c -> new SharedChange(c.item(), c.value(), c.version(), c.author()))
            .toList();
    var older = new TestDirector("lb3", DirectorOptions.DEFAULT);
    older.give(
        new DirectorInput.ChangesRestored(
            new DirectorEffect.StoreOverrides(RuntimeOverrides.NONE, bare, List.of())));
    assertThat(drained(older.configure(file(at(80, 81, 82))))).containsExactly("21:80", "21:81");
    talk(a, older);
    assertThat(drained(older)).hasSize(3);
  }
}
