package dev.sluice.director.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorInput.Kubernetes.Origin;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.discovery.kubernetes.KubernetesServiceIdentity;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Overrides end with their Kubernetes Service. */
class ReplacedServiceTrackerTest {
  private static final String ADDRESS = "192.0.2.100";
  private static final String FILE =
      Blocks.instance(100) + "kubernetes {\nkubeconfig /k\npool a 192.0.2.100\ncarried_by web\n}\n";
  private static final DirectorInput.Kubernetes EMPTY =
      new DirectorInput.Kubernetes(List.of(), Origin.API_SERVER);
  private static final ServiceChange DRAIN = ServiceChange.of(Operation.DRAIN, ADDRESS, null);

  private static DirectorInput.Kubernetes service(String uid, int createdSecond, Origin origin) {
    String text = Blocks.named(Blocks.service(ADDRESS, "", Blocks.ONE, Blocks.TWO));
    return new DirectorInput.Kubernetes(
        ConfigLoader.parse("x", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration()
            .virtualServers(),
        origin,
        Map.of(),
        Set.of(),
        Map.of(
            Blocks.key(ADDRESS),
            new KubernetesServiceIdentity(uid, TestDirector.START.plusSeconds(createdSecond))));
  }

  private static TestDirector started(String name, String file) {
    var director = new TestDirector(name, DirectorOptions.DEFAULT).configure(file);
    director.give(service("old", -60, Origin.API_SERVER));
    return director;
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void theNextServiceInheritsOnlyTheDrainOfANode(boolean shared, boolean gap) {
    TestDirector director = started("lb1", (shared ? Directors.SHARES : "") + FILE);
    director.change(Directors.real(Operation.DRAIN, "web1"));
    director.change(DRAIN, new ServiceChange(Operation.SET, ADDRESS, "web1", 7, null, null, null));
    assertThat(Directors.drained(director)).hasSize(2);
    if (gap) {
      director.give(EMPTY);
    }
    director.give(service("has waited for an address", -30, Origin.API_SERVER));
    assertThat(Directors.drained(director)).containsExactly("21:80");
    assertThat(director.last(DirectorEffect.StoreOverrides.class).overrides().all())
        .singleElement()
        .matches(o -> o.weight() == null);
  }

  @ParameterizedTest
  @CsvSource({"false,old,2", "false,new,0", "true,old,2", "true,new,0"})
  void aRestartKeepsThemUnlessTheServiceWasReplacedMeanwhile(
      boolean shared, String uid, int drained) {
    String file = (shared ? Directors.SHARES : "") + FILE;
    TestDirector before = started("lb0", file);
    before.change(DRAIN);
    TestDirector after = Directors.restarted(before, file);
    after.give(service("old", -60, Origin.DISK));
    after.give(DirectorInput.Kubernetes.NONE);
    after.give(service(uid, uid.equals("old") ? -60 : 5, Origin.API_SERVER));
    assertThat(Directors.drained(after)).hasSize(drained);
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aPeerThatLagsDoesNotUndoTheDrainOfTheNewService(boolean hasHeardOfIt) {
    TestDirector a = started("lb1", Directors.SHARES + FILE);
    TestDirector b = started("lb2", Directors.SHARES + FILE);
    a.change(DRAIN);
    Directors.talk(a, b);
    a.give(service("new", 2, Origin.API_SERVER));
    a.change(DRAIN);
    b.pass(5_000);
    if (hasHeardOfIt) {
      Directors.talk(a, b);
    }
    b.give(service("new", 2, Origin.API_SERVER));
    Directors.talk(a, b);
    assertThat(Directors.drained(a)).hasSize(2).isEqualTo(Directors.drained(b));
  }
}
