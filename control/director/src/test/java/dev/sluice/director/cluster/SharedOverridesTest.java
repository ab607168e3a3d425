package dev.sluice.director.cluster;

import static dev.sluice.api.override.ServiceChange.Operation.ADD;
import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.api.override.ServiceChange.Operation.MAINTENANCE;
import static dev.sluice.api.override.ServiceChange.Operation.REMOVE;
import static dev.sluice.api.override.ServiceChange.Operation.RESET;
import static dev.sluice.api.override.ServiceChange.Operation.SET;
import static dev.sluice.api.override.ServiceChange.Operation.UNDRAIN;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.service;
import static dev.sluice.director.testing.Blocks.site;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.PeerResult.State;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Two directors with {@code share_changes}; each knows the other as 192.0.2.2. */
class SharedOverridesTest {
  private static final String SHARES = SYNC.replace("key", "share_changes\nkey");
  private static final String FIRST = "192.0.2.21";

  private final TestDirector a = new TestDirector("lb1", DirectorOptions.DEFAULT);
  private final TestDirector b = new TestDirector("lb2", DirectorOptions.DEFAULT);

  private void start(String ofA, String ofB) {
    a.configure(SHARES + ofA);
    b.configure(SHARES + ofB);
    talk();
  }

  private void talk() {
    for (int i = 0; i < 2; i++) {
      b.hear(TestDirector.peer(Stage.IN_STEP, a.told()));
      a.hear(TestDirector.peer(Stage.IN_STEP, b.told()));
    }
  }

  private static void edit(TestDirector on, ServiceChange change, boolean local) {
    on.forget();
    on.change(new ServiceChanges(List.of(change), false, null, "ann", local));
  }

  private List<PeerResult> change(TestDirector on, ServiceChange change) {
    edit(on, change, false);
    talk();
    return answer(on);
  }

  private static List<PeerResult> answer(TestDirector of) {
    return Objects.requireNonNull(
        of.all(DirectorEffect.RespondToChange.class).getFirst().response().peers());
  }

  private static ServiceChange real(Operation operation, String real) {
    return ServiceChange.of(operation, null, real);
  }

  private static ServiceChange weight(int weight) {
    return new ServiceChange(SET, null, FIRST, weight, null, null, null);
  }

  /** The servers that run and differ from the file's usual ones. */
  private static List<String> changed(TestDirector of) {
    return of.view().plan().pools().values().stream()
        .flatMap(service -> service.realServers().stream())
        .filter(r -> r.weight() != 1 || r.admin() != null)
        .map(r -> Addresses.text(r.address()) + " " + r.weight() + " " + r.admin())
        .toList();
  }

  @Test
  void everyKindOfChangeArrivesAndMayBeRepeatedOnTheOtherDirector() {
    start(service(), service());
    for (ServiceChange change :
        List.of(
            new ServiceChange(DRAIN, null, FIRST, null, 600L, ServiceChange.Then.RESET, null),
            weight(5),
            real(MAINTENANCE, FIRST),
            real(UNDRAIN, FIRST),
            real(REMOVE, FIRST),
            ServiceChange.of(ADD, "192.0.2.10", FIRST),
            new ServiceChange(ADD, "192.0.2.10", "192.0.2.23", 4, null, null, null, "web3"),
            real(REMOVE, "192.0.2.23"),
            weight(2),
            real(RESET, FIRST),
            new ServiceChange(ADD, null, null, null, null, null, service("192.0.2.11", "", ONE)),
            ServiceChange.of(DRAIN, "192.0.2.11", null),
            ServiceChange.of(REMOVE, "192.0.2.11", null),
            ServiceChange.of(REMOVE, "192.0.2.10", null),
            ServiceChange.of(RESET, null, null))) {
      var before = a.view().plan().pools();
      assertThat(change(a, change)).extracting(PeerResult::state).containsExactly(State.APPLIED);
      var after = a.view().plan().pools();
      assertThat(b.view().plan().pools()).as("%s", change).isEqualTo(after).isNotEqualTo(before);
      assertThat(change(b, change)).extracting(PeerResult::state).containsExactly(State.APPLIED);
      assertThat(a.view().plan().pools()).as("again %s", change).isEqualTo(after);
    }
    assertThat(b.view().overrides().all()).isEmpty();
    for (Operation typo : List.of(REMOVE, RESET, DRAIN)) {
      assertThat(a.change(real(typo, "192.0.2.99")).refused()).contains("192.0.2.99");
    }
  }

  @Test
  void aLocalChangeSurvivesARestartAndEndsWithTheNextSharedOne() {
    start(service(), service());
    change(a, real(DRAIN, FIRST));
    edit(b, real(UNDRAIN, FIRST), true);
    talk();
    assertThat(changed(a)).containsExactly("192.0.2.21 1 DRAIN");

    DirectorEffect.StoreOverrides stored = b.last(DirectorEffect.StoreOverrides.class);
    var next = new TestDirector();
    next.give(new DirectorInput.ChangesRestored(stored));
    next.configure(SHARES + service()).hear(TestDirector.peer(Stage.IN_STEP, a.told()));
    assertThat(changed(next)).isEmpty();

    change(a, real(DRAIN, FIRST));
    assertThat(changed(b)).containsExactly("192.0.2.21 1 DRAIN");
    edit(b, weight(9), true);
    change(a, real(RESET, FIRST));
    assertThat(changed(b)).isEmpty();
  }

  @Test
  void onlyAServersDrainLeavesTheSite() {
    start(
        site("north", "") + service(), site("south", "") + service("198.51.100.10", "", ONE, TWO));
    assertThat(change(a, weight(5))).isEmpty();
    assertThat(change(a, ServiceChange.of(DRAIN, "192.0.2.10", null))).isEmpty();
    assertThat(changed(b)).isEmpty();
    assertThat(change(a, real(MAINTENANCE, FIRST)))
        .extracting(PeerResult::state)
        .containsExactly(State.APPLIED);
    change(a, real(REMOVE, FIRST));
    assertThat(changed(b)).containsExactly("192.0.2.21 1 MAINTENANCE");
    change(b, real(UNDRAIN, FIRST));
    assertThat(changed(b)).isEmpty();
  }

  @Test
  void aDrainLastsUntilNoFileHasItsServer() {
    String without = service("192.0.2.10", "", TWO);
    start(service(), without);
    assertThat(change(a, real(DRAIN, FIRST)).getFirst().warning())
        .isEqualTo(
            "lb2 (192.0.2.2) has not applied the change: 192.0.2.21:80: it is not configured there");
    reload(b, service());
    reload(a, without);
    assertThat(changed(b)).containsExactly("192.0.2.21 1 DRAIN");
    reload(b, without);
    reload(a, service());
    assertThat(changed(a)).isEmpty();
  }

  private void reload(TestDirector director, String services) {
    director.configure(SHARES + services).give(new DirectorInput.FileComplete());
    talk();
  }

  @Test
  void aChangeMadeWithoutTheLineIsNotUndoneByItsReturn() {
    start(service(), service());
    change(a, real(DRAIN, FIRST));
    b.configure(SYNC + service());
    talk();
    assertThat(changed(b)).hasSize(1);
    assertThat(change(a, weight(5)).getFirst().warning()).contains("add share_changes");
    edit(b, real(UNDRAIN, FIRST), false);
    reload(b, service());
    assertThat(changed(b)).containsExactly("192.0.2.21 5 null");
  }

  @Test
  void peersThatDoNotConfirmAreNamed() {
    start(service(), service());
    edit(a, weight(2), false);
    a.pass(3_900);
    assertThat(a.all(DirectorEffect.RespondToChange.class)).isEmpty();
    a.pass(200);
    assertThat(answer(a).getFirst().state()).isEqualTo(State.UNCONFIRMED);

    b.tableRefusal = "no memory";
    assertThat(change(a, weight(3)).getFirst().warning()).contains("has not applied", "no memory");

    a.hear(TestDirector.peer(Stage.APART, null));
    edit(a, weight(4), false);
    assertThat(answer(a).getFirst().state()).isEqualTo(State.UNREACHABLE);

    a.hear(TestDirector.peer(Stage.IN_STEP, TestPair.with(b.told(), null)));
    edit(a, weight(5), false);
    assertThat(answer(a).getFirst().warning()).contains("does not share changes: its version");
    assertThat(a.warnings()).anyMatch(text -> text.contains("does not share changes"));
    var life = ProblemLifecycle.raised(ProblemCode.CHANGES_NOT_SHARED, a.view()::problems);
    talk();
    life.assertEnded();
  }

  @Test
  void whatHttpWouldRefuseIsRefusedFromAPeer() {
    start(service(), service());
    var block = new Item("", "192.0.2.11:80/tcp", "", Aspect.PRESENCE);
    var server = new Item("", WEB.toString(), "192.0.2.21:80", Aspect.WEIGHT);
    Map<Item, @Nullable String> values = new HashMap<>();
    values.put(block, service("192.0.2.11", "quorum_up /bin/true", ONE));
    values.put(block.withService("192.0.2.12:80/tcp"), "include /etc/other.conf\n");
    values.put(block.withService("192.0.2.13:80/tcp"), service("192.0.2.10", "", ONE));
    values.put(server, "-1");
    values.put(new Item("", WEB.toString(), "224.0.0.1:80", Aspect.PRESENCE), "added");
    values.put(new Item("", WEB.toString(), server.real(), Aspect.ADMIN), "drain soon reset");
    values.put(server.withService("no service"), "2");
    values.put(server.withSite(Item.ANY), "2");
    var sent =
        new SharedChangesReport(
            true, SharedChangeSet.EMPTY.with(values, "ann", 1, 1), Map.of(), "", true);
    b.hear(
        TestDirector.peer(
            Stage.IN_STEP,
            new DirectorSummary(
                "lb1",
                false,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(),
                null,
                null,
                SiteDrainCommands.NONE,
                null,
                null,
                null,
                null,
                null,
                sent,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
    assertThat(b.view().overrides().all()).isEmpty();
    assertThat(b.warnings(ProblemCode.CHANGE_REFUSED))
        .as("two of the six are of one server")
        .hasSize(5)
        .anyMatch(text -> text.contains("weight") && text.contains("the drain"));
    var life = ProblemLifecycle.raised(ProblemCode.CHANGE_REFUSED, b.view()::problems);
    b.change(ServiceChange.of(RESET, null, null));
    life.assertEnded();
  }

  @Test
  void theLoserOfTwoSiteCommandsIsReported() {
    start(site("north", "") + service(), site("south", "") + service());
    a.order(new HandoverCommand.DrainSite("north", new DirectorOrder(false, true, false, false)));
    b.pass(1_000);
    b.order(new HandoverCommand.DrainSite("north", new DirectorOrder(true, true, false, false)));
    a.pass(10_000);
    b.pass(10_000);
    talk();
    assertThat(a.told().siteCommands()).isEqualTo(b.told().siteCommands());
    assertThat(
            Stream.concat(
                    a.all(DirectorEffect.Event.class).stream(),
                    b.all(DirectorEffect.Event.class).stream())
                .map(DirectorEffect.Event::event))
        .filteredOn(JournalEvent.ChangeLost.class::isInstance)
        .singleElement()
        .asString()
        .contains("the drain of site north", "the undrain of site north");
  }
}
