package dev.sluice.director.site;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What one file for all sites says about servers that commands add, and about silent sites. */
class AddedInSitesTest {
  private static final String CLUSTER =
      """
      cluster {
        director north1 10.1.0.11 site north
        director south1 10.2.0.11 site south
        director east1 10.3.0.11 site east
      }
      """;
  private static final String ANYCAST = CLUSTER + Blocks.ANNOUNCE_BLOCK;
  private static final RealKey NORTH = server("10.1.0.21");
  private static final RealKey SOUTH = server("10.2.0.21");
  private static final RealKey EAST = server("10.3.0.21");

  private static RealKey server(String address) {
    return new RealKey(Blocks.ip(address), 80);
  }

  private static String web(RealKey... servers) {
    return Blocks.service("192.0.2.10", "", servers);
  }

  private static TestDirector load(TestDirector director, String name, String file) {
    Configuration read =
        ConfigLoader.parse("test.conf", file, ConfigEnvironment.ofDirector(name)).configuration();
    director.give(
        new DirectorInput.Configured(
            read, ServicePlan.of(read, true, true), Map.of(), director.environment));
    return director;
  }

  /** Returns the method of each server, and a star for those that get new clients. */
  private static List<String> table(TestDirector director, RealKey... healthy) {
    director.check(true, healthy);
    director.pass(1000);
    return director.view().activeTable().services().stream()
        .flatMap(service -> service.reals().stream())
        .filter(real -> List.of(healthy).contains(real.key()))
        .map(real -> real.method() + (real.weight() > 0 ? "*" : ""))
        .toList();
  }

  private static void add(TestDirector director, RealKey server) {
    var add = ServiceChange.of(Operation.ADD, Blocks.WEB.toString(), server.toString());
    Objects.requireNonNull(director.change(add));
  }

  private static void drain(TestDirector director, String site) {
    var _ =
        director.order(
            new HandoverCommand.DrainSite(site, new DirectorOrder(false, true, false, false)));
    director.pass(30_000);
  }

  @ParameterizedTest
  @CsvSource({
    "north1, true, true, TUN",
    "north1, true, false, TUN",
    "north1, false, true, FULLNAT",
    "north1, false, false, FULLNAT",
    "south1, true, true, DR*",
    "south1, true, false, DR*",
    "south1, false, true, DR*"
  })
  void anAddedServerIsReachedAsIfItWereInTheFileAlsoAfterARestart(
      String name, boolean anycast, boolean hasNeighbor, String expected) {
    String file = (anycast ? ANYCAST : CLUSTER) + (hasNeighbor ? web(NORTH, SOUTH) : web(NORTH));
    RealKey added = server("10.2.0.23");
    TestDirector director = load(new TestDirector(), name, file);
    director.check(true, NORTH, SOUTH);
    add(director, added);
    assertThat(table(director, added)).containsExactly(expected);

    var next = new TestDirector();
    next.give(
        new DirectorInput.ChangesRestored(director.last(DirectorEffect.StoreOverrides.class)));
    load(next, name, file).check(true, NORTH, SOUTH);
    assertThat(table(next, added)).containsExactly(expected);
  }

  @Test
  void anAddedServerFollowsTheMethodThatTheFileChoosesForItsNeighbors() {
    String service = web(NORTH, SOUTH).replace("10.2.0.21 80 {", "10.2.0.21 80 {\nlvs_method TUN");
    TestDirector director = load(new TestDirector(), "north1", CLUSTER + service);
    director.check(true, NORTH);
    add(director, EAST);
    assertThat(table(director, EAST)).containsExactly("TUN");
  }

  @Test
  void anAddedServiceKeepsOtherSitesInReserveAndFollowsAReload() {
    TestDirector director = load(new TestDirector(), "south1", ANYCAST);
    Objects.requireNonNull(
        director.change(
            new ServiceChange(Operation.ADD, null, null, null, null, null, web(NORTH, SOUTH))));
    assertThat(table(director, NORTH, SOUTH)).containsExactly("TUN", "DR*");

    load(director, "south1", ANYCAST + "site south {\n network 10.0.0.0/14\n}\n");
    assertThat(table(director, NORTH, SOUTH)).containsExactly("DR*", "DR*");
  }

  @Test
  void aWeightDoesNotTakeAServerOutOfTheReserve() {
    TestDirector director = load(new TestDirector(), "south1", ANYCAST + web(NORTH, SOUTH));
    Objects.requireNonNull(director.change(ServiceChange.setWeight(null, NORTH.toString(), 5)));
    assertThat(table(director, NORTH, SOUTH)).containsExactly("TUN", "DR*");
  }

  @Test
  void aDrainedSiteThatNeverReportedIsBorrowedLast() {
    TestDirector director = load(new TestDirector(), "south1", ANYCAST + web(NORTH, SOUTH, EAST));
    var east = load(new TestDirector(), "east1", ANYCAST + web(NORTH, SOUTH, EAST));
    director.hear(TestDirector.peer(Stage.IN_STEP, east.told()));
    drain(director, "north");
    director.check(false, SOUTH);
    assertThat(table(director, NORTH, EAST)).containsExactly("TUN", "TUN*");
  }
}
