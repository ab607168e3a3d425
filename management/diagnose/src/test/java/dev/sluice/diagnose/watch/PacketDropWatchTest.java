package dev.sluice.diagnose.watch;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.DataPlane;
import dev.sluice.vrrp.VrrpState;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** From a plane's drop counters to problems, second by second. */
class PacketDropWatchTest {
  private final TestDirector director = new TestDirector();
  private final PacketDropWatch watch = new PacketDropWatch(director.view());
  private final Map<String, Long> drops = new HashMap<>();
  private long packets;
  private long second;

  private final DataPlane plane =
      (DataPlane)
          Proxy.newProxyInstance(
              DataPlane.class.getClassLoader(),
              new Class<?>[] {DataPlane.class},
              (_, method, _) ->
                  switch (method.getName()) {
                    case "changedServices" -> Set.of(WEB);
                    case "drops" -> Map.copyOf(drops);
                    case "counters" ->
                        List.of(
                            new DataPlane.ServiceCounters(
                                WEB, new DataPlane.Counters(0, packets, 0, 0, 0), List.of()));
                    default -> throw new AssertionError(method);
                  });

  @BeforeEach
  void start() {
    director.addresses = new HostAddresses(Set.of(VIP), Set.of(VIP), Set.of());
    configure("name shop");
    director.become(VrrpState.MASTER);
    director.check(true, ONE, TWO);
  }

  private void configure(String option) {
    director.configure(instance(100) + service("192.0.2.10", option, ONE, TWO));
  }

  /** Each second has a hundred packets. */
  private void drop(String verdict, long eachSecond, int seconds) {
    for (int i = 0; i < seconds; i++) {
      drops.merge(verdict, eachSecond, Long::sum);
      pass(1);
    }
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      packets += 100;
      watch.update(plane, TimeUnit.SECONDS.toNanos(++second));
    }
  }

  private List<Problem> problems() {
    return watch.problems(List.of());
  }

  @Test
  void everyDropVerdictIsClassifiedAndDocumented() throws IOException {
    Path root = Path.of(System.getProperty("sluice.root"));
    List<String> dropping =
        Files.readAllLines(root.resolve("forwarding/plane-xdp/src/main/bpf/verdicts.def")).stream()
            .map(line -> line.split(" ", -1))
            .filter(words -> words[0].equals("VERDICT") && words[2].equals("drop"))
            .map(words -> words[1])
            .toList();
    assertThat(Stream.of(DropVerdict.values()).map(DropVerdict::label))
        .containsExactlyInAnyOrderElementsOf(dropping);
    String page = Files.readString(root.resolve("docs/reference/metrics.md"));
    assertThat(page.substring(page.indexOf("### Drops that are a problem")))
        .contains(dropping.stream().map(label -> "`" + label + "`").toList());
  }

  @Test
  void lastingDropsNameTheVerdictAndTheServiceAndEnd() {
    drop("collision", 3, 21);
    var life = raised(ProblemCode.PACKETS_DROPPED, this::problems);
    assertThat(life.problem().summary())
        .startsWith(
            "shop (192.0.2.10:80/tcp): this director dropped 60 packets in the last 20 s (collision)");
    assertThat(life.problem().remedy()).contains("lb_kind FNAT");
    pass(5);
    assertThat(problems()).hasSize(1);
    pass(1);
    life.assertEnded();
  }

  @Test
  void rareDropsAddUp() {
    for (int i = 0; i < 16; i++) {
      drop("collision", 1, 1);
      pass(20);
    }
    assertThat(problems()).hasSize(1);
  }

  @Test
  void burstsAreNoProblem() {
    for (int i = 0; i < 5; i++) {
      drop("collision", 1_000_000, 10);
      assertThat(problems()).isEmpty();
      pass(30);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"denied", "guarded", "awaited", "withheld", "ttl_expired", "unknown"})
  void someDropsAreNeverAProblem(String verdict) {
    drop(verdict, 100, 300);
    assertThat(problems()).isEmpty();
  }

  @Test
  void pathMtuDiscoveryIsNoProblemWhileItWorks() {
    drop("too_big", 50, 600);
    assertThat(problems()).isEmpty();
    drop("too_big", 80, 30);
    assertThat(problems()).singleElement().asString().contains("(too_big)");
    drop("too_big", 10, 40);
    assertThat(problems()).isEmpty();
  }

  @Test
  void onlyAHoldThatDoesNotEndIsAProblem() {
    drop("contended", 100, 30);
    assertThat(problems()).isEmpty();
    drop("contended", 100, 40);
    assertThat(problems()).hasSize(1);
  }

  @Test
  void serversThatAreDownAreNotReportedTwice() {
    director.check(false, ONE);
    drop("removed", 5, 20);
    director.check(false, TWO);
    drop("no_server", 5, 20);
    assertThat(problems()).isEmpty();
    director.check(true, ONE, TWO);
    for (int i = 0; i < 20; i++) {
      drop("no_server", 5, 1);
      drop("removed", 9, 1);
    }
    assertThat(problems())
        .singleElement()
        .asString()
        .containsSubsequence("(removed)", "(no_server)");
  }

  @Test
  void lostServerDropIsTheOperatorsWish() {
    configure("lost_server drop");
    director.check(true, ONE, TWO);
    drop("removed", 5, 20);
    assertThat(problems()).isEmpty();
  }

  @Test
  void dropsByExpireNodestConn0AreIntended() {
    director.configure(instance(100) + service() + "lvs_settings {\nexpire_nodest_conn 0\n}\n");
    director.check(true, ONE, TWO);
    drop("removed", 5, 20);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aProblemWithTheSameCauseReplacesIt() {
    drop("no_route", 5, 20);
    Subject here = director.view().names().subject(WEB);
    Subject other = Subject.of(Subject.Kind.SERVICE, "192.0.2.11:80/tcp");
    Subject setting = Subject.of(Subject.Kind.SETTING, "net.ipv4.ip_forward");
    assertThat(watch.problems(List.of(ProblemCode.FORWARDING_OFF.of(setting, "")))).isEmpty();
    assertThat(watch.problems(List.of(ProblemCode.CLIENTS_UNANSWERED.of(here, "")))).isEmpty();
    assertThat(watch.problems(List.of(ProblemCode.CLIENTS_UNANSWERED.of(other, "")))).hasSize(1);
  }

  @Test
  void aProblemOfAGatewayOrOfLocalPortsReplacesItInEveryService() {
    Problem gateway =
        ProblemCode.GATEWAY_UNREACHABLE.of(Subject.of(Subject.Kind.SETTING, "::/0"), "");
    Problem ports =
        ProblemCode.LOCAL_PORTS_LOW.of(Subject.of(Subject.Kind.SERVER, "192.0.2.21:80/tcp"), "");
    drop("no_route", 5, 20);
    assertThat(watch.problems(List.of(gateway))).isEmpty();
    assertThat(watch.problems(List.of(ports))).hasSize(1);
    pass(30);
    drop("no_port", 5, 20);
    assertThat(watch.problems(List.of(gateway))).hasSize(1);
    assertThat(watch.problems(List.of(ports))).isEmpty();
  }

  @Test
  void aBackupHasNoClientsToLose() {
    director.addresses = new HostAddresses(Set.of(), Set.of(), Set.of());
    director.become(VrrpState.BACKUP);
    drop("no_route", 5, 20);
    assertThat(problems()).isEmpty();
  }

  @Test
  void onlyEnoughDropsOfTheRightKindExplainUnansweredClients() {
    drop("collision", 100, 3);
    drop("unresolved", 5, 2);
    assertThat(watch.findExplainingVerdict(WEB, 20)).isEqualTo(DropVerdict.UNRESOLVED);
    assertThat(watch.findExplainingVerdict(WEB, 21)).isNull();
  }
}
