package dev.sluice.sim.scenario;

import static dev.sluice.api.override.ServiceChange.Operation.ADD;
import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.api.override.ServiceChange.Operation.UNDRAIN;
import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** Orders to change services, in a pair that shares them. */
class RuntimeChangeTest {
  private static final String CHECKED =
      SERVICE.replace("80 {\n", "80 {\nTCP_CHECK {\n}\n").replaceFirst("TCP_CHECK \\{\n}\n", "");
  private static final ServiceChange FIRST = ServiceChange.of(DRAIN, null, "10.98.0.11");
  private static final ServiceChange SECOND = ServiceChange.of(DRAIN, null, "10.98.0.12");

  private static String file(int priority) {
    return web(priority, "") + SYNC.replace("key /", "share_changes\nkey /") + CHECKED;
  }

  private static ScriptedPair pair(RepetitionInfo seed) {
    return new ScriptedPair(seed.getCurrentRepetition(), file(150), file(100)).start();
  }

  private static ServiceChangesAnswer order(
      ScriptedPair pair, SimulatedHost on, ServiceChange change) {
    List<ServiceChangesAnswer> answers = new ArrayList<>();
    on.change(new ServiceChanges(List.of(change), false, null, "ann"), answers::add);
    pair.await("an answer", () -> !answers.isEmpty());
    return answers.getFirst();
  }

  /** The servers that get new clients. */
  private static List<String> used(SimulatedHost by) {
    return by.plane().table().services().stream()
        .flatMap(service -> service.reals().stream())
        .filter(real -> real.weight() > 0)
        .map(real -> real.key().toString())
        .toList();
  }

  @RepeatedTest(5)
  void aChangeThatThePlaneRefusesIsNeitherStoredNorShared(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    long generation = pair.a.view().generation();
    pair.a.refuseTables(true);
    ServiceChangesAnswer answer = order(pair, pair.a, FIRST);
    assertThat(answer.refused()).contains("out of memory");
    assertThat(answer.generation()).isEqualTo(generation);

    pair.a.refuseTables(false);
    BooleanSupplier unchanged = () -> used(pair.a).size() == 2 && used(pair.b).size() == 2;
    pair.stays("both servers", 5, unchanged);
    pair.a.kill();
    pair.a.start();
    pair.stays("both servers after a restart", 20, unchanged);

    assertThat(order(pair, pair.a, FIRST).refused()).isNull();
    assertThat(used(pair.b)).containsExactly("10.98.0.12:80");
  }

  @RepeatedTest(2)
  void aServerInManyServicesStaysDrainedThroughRestarts(RepetitionInfo seed) {
    String more =
        IntStream.range(1_000, 1_101)
            .mapToObj(port -> SERVICE.replace(" 80 ", " " + port + " "))
            .collect(Collectors.joining());
    ScriptedPair pair =
        new ScriptedPair(seed.getCurrentRepetition(), file(150) + more, file(100) + more).start();
    List<SimulatedHost> both = List.of(pair.a, pair.b);
    var key = ClusterLayout.service(ScriptedPair.WEB);
    var server = new RealKey(InetAddress.ofLiteral("10.98.0.11"), 80);
    Predicate<DrainState> inState =
        state ->
            both.stream().allMatch(one -> one.view().serverDrain(key, server).state() == state);
    pair.connect(pair.a, 3);

    assertThat(order(pair, pair.b, FIRST).peers())
        .allMatch(p -> p.state() == PeerResult.State.APPLIED);
    assertThat(pair.a.view().overrides().redacted()).hasSize(1);
    pair.stays("its connections", 5, () -> inState.test(DrainState.DRAINING));
    pair.close(pair.a);
    pair.await("the end of the drain", () -> inState.test(DrainState.DRAINED));
    pair.pass(5);
    assertThat(inState.test(DrainState.DRAINED)).isTrue();

    both.forEach(SimulatedHost::kill);
    both.forEach(SimulatedHost::start);
    pair.stays(
        "the drain",
        20,
        () ->
            both.stream()
                .flatMap(one -> used(one).stream())
                .noneMatch(s -> s.startsWith("10.98.0.11:")));
    order(pair, pair.a, ServiceChange.of(ServiceChange.Operation.UNDRAIN, null, "10.98.0.11"));
    pair.await("all servers", () -> used(pair.b).size() == 2 * 102);
  }

  @RepeatedTest(10)
  void drainsThatMeetAfterAPartitionLeaveAServerAtEveryMoment(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    List<SimulatedHost> both =
        seed.getCurrentRepetition() % 2 == 0 ? List.of(pair.a, pair.b) : List.of(pair.b, pair.a);
    pair.connected = false;
    assertThat(order(pair, both.getFirst(), FIRST.keeping(1)).refused()).isNull();
    assertThat(order(pair, both.getFirst(), SECOND.keeping(1)).refused()).contains("must stay");
    pair.pass(10);
    assertThat(order(pair, both.getLast(), SECOND.keeping(1)).refused()).isNull();

    pair.connected = true;
    pair.stays("a server", 30, () -> both.stream().noneMatch(one -> used(one).isEmpty()));
    for (SimulatedHost one : both) {
      assertThat(used(one)).containsExactly("10.98.0.12:80");
      assertThat(one.view().problems()).anyMatch(p -> p.is(ProblemCode.CHANGE_SET_ASIDE));
    }
  }

  @RepeatedTest(5)
  void aDrainedHostGetsNoClientOfANewService(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    order(pair, pair.a, FIRST);
    pair.b.kill();
    pair.b.reload(ScriptedPair.setup(file(100) + CHECKED.replace(" 80 ", " 81 ")));
    pair.b.start();
    var add = new ServiceChange(ADD, null, null, null, null, null, CHECKED.replace(" 80 ", " 82 "));
    pair.a.change(add, false, _ -> {});
    pair.stays(
        "no client for it",
        20,
        () ->
            Stream.of(pair.a, pair.b)
                .flatMap(one -> used(one).stream())
                .noneMatch(server -> server.startsWith("10.98.0.11")));
    assertThat(used(pair.b)).hasSize(3);

    order(pair, pair.a, ServiceChange.of(UNDRAIN, null, "10.98.0.11"));
    pair.await("both servers in all services", () -> used(pair.b).size() == 6);
  }

  @RepeatedTest(3)
  void aChangeIsIncompleteUntilTheMasterHasIt(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.a.refuseTables(true);
    assertThat(order(pair, pair.b, FIRST).incomplete()).contains("a (10.98.0.1)");
    assertThat(order(pair, pair.b, FIRST).incomplete()).as("when repeated").isNotNull();

    pair.a.refuseTables(false);
    pair.await("the drain on the master", () -> used(pair.a).size() == 1);
    pair.pass(2);
    assertThat(order(pair, pair.b, FIRST).incomplete()).isNull();
  }

  @RepeatedTest(3)
  void withoutALinkOnlyTheBackupsChangeIsIncomplete(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.linked = false;
    pair.pass(10);

    assertThat(order(pair, pair.b, FIRST).incomplete()).contains("10.98.0.1");
    assertThat(
            order(pair, pair.b, ServiceChange.block("192.0.2.0/24", null, null, false))
                .incomplete())
        .isNotNull();
    ServiceChangesAnswer onMaster = order(pair, pair.a, SECOND);
    assertThat(onMaster.incomplete()).isNull();
    assertThat(onMaster.note()).contains("is unreachable");
  }

  @RepeatedTest(3)
  void aMasterWithoutTheServerOnlyCausesAWarning(RepetitionInfo seed) {
    String without = file(150).replace("10.98.0.11", "10.98.0.13");
    var pair = new ScriptedPair(seed.getCurrentRepetition(), without, file(100)).start();

    ServiceChangesAnswer answer = order(pair, pair.b, FIRST);

    assertThat(answer.incomplete()).isNull();
    assertThat(answer.note()).contains("not configured there");
  }
}
