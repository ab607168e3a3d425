package dev.sluice.director.change;

import static dev.sluice.director.change.Directors.SHARES;
import static dev.sluice.director.change.Directors.drained;
import static dev.sluice.director.change.Directors.restarted;
import static dev.sluice.director.change.Directors.talk;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A weight that ipvsadm sets for a server whose weight in the file is 3. */
class IpvsadmWeightsTest {
  private static final String SERVER = "192.0.2.21:80";

  private final TestDirector a = new TestDirector().configure(file(3));
  private final TestDirector b =
      new TestDirector("lb2", DirectorOptions.DEFAULT).configure(file(3));

  private static String file(int weight) {
    return SHARES + service().replace("21 80 {", "21 80 {\nweight " + weight);
  }

  private void ipvsadm(int weight) {
    a.give(
        DirectorInput.ChangeRequested.ofIpvsadm(
            1000, ServiceChange.setWeight("192.0.2.10:80/tcp", SERVER, weight)));
    talk(a, b);
  }

  private void order(TestDirector on, ServiceChange change) {
    on.change(new ServiceChanges(List.of(change), false, null, "ann"));
    talk(a, b);
  }

  private static int weight(TestDirector on) {
    return on.view().plan().pools().values().iterator().next().realServers().getFirst().weight();
  }

  @Test
  void itStaysHereAndSurvivesAReloadAndARestart() {
    ipvsadm(0);
    a.configure(file(3)).give(new DirectorInput.FileComplete());
    assertThat(weight(a)).isZero();
    assertThat(weight(restarted(a, file(3)))).isZero();
    assertThat(weight(b)).isEqualTo(3);
  }

  @Test
  void theFilesWeightEndsIt() {
    ipvsadm(0);
    ipvsadm(3);
    assertThat(a.view().overrides().all()).isEmpty();

    ipvsadm(0);
    assertThat(weight(restarted(a, file(4)))).isEqualTo(4);
    assertThat(weight(a.configure(file(4)))).isEqualTo(4);
    assertThat(a.view().overrides().all()).isEmpty();
  }

  @Test
  void itNeverEndsADrainAndADrainDoesNotMakeItLast() {
    ipvsadm(0);
    order(b, Directors.real(ServiceChange.Operation.DRAIN, SERVER));
    order(a, Directors.real(ServiceChange.Operation.DRAIN, SERVER));
    assertThat(weight(a.configure(file(4)))).isEqualTo(4);
    ipvsadm(7);
    ipvsadm(4);
    assertThat(drained(a)).containsExactly("21:80");
  }

  @Test
  void itHidesASharedWeightUntilItEnds() {
    order(b, ServiceChange.setWeight(null, SERVER, 5));
    ipvsadm(3);
    assertThat(weight(a)).isEqualTo(3);
    assertThat(weight(a.configure(file(4)))).isEqualTo(5);
  }

  @Test
  void anOperatorsWeightReplacesItAndLasts() {
    for (TestDirector on : List.of(a, b)) {
      ipvsadm(0);
      order(on, ServiceChange.setWeight(null, SERVER, 0));
      assertThat(weight(restarted(a, file(4)))).isZero();
      order(on, Directors.real(ServiceChange.Operation.RESET, SERVER));
    }
  }
}
