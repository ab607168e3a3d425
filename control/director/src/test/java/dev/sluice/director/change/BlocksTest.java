package dev.sluice.director.change;

import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.api.override.ServiceChange.Operation.RESET;
import static dev.sluice.api.override.ServiceChange.unblock;
import static dev.sluice.director.change.Directors.SHARES;
import static dev.sluice.director.change.Directors.drained;
import static dev.sluice.director.change.Directors.hear;
import static dev.sluice.director.change.Directors.real;
import static dev.sluice.director.change.Directors.restarted;
import static dev.sluice.director.change.Directors.talk;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.ip;
import static dev.sluice.director.testing.Blocks.service;
import static dev.sluice.director.testing.Blocks.site;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.Blocked;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code sluice block} and {@code unblock}, on one director and on two that share changes. */
class BlocksTest {
  private static final String NET = "198.51.100.0/24";
  private static final String FILE = SHARES + service() + service("192.0.2.11", "", ONE);

  private final TestDirector alone = TestDirector.of(service() + service("192.0.2.11", "", ONE));
  private final TestDirector a = new TestDirector("lb1", DirectorOptions.DEFAULT).configure(FILE);
  private final TestDirector b = new TestDirector("lb2", DirectorOptions.DEFAULT).configure(FILE);

  private static ServiceChange block(String network) {
    return ServiceChange.block(network, null, null, false);
  }

  private static ServiceChange block(String network, long seconds) {
    return ServiceChange.block(network, null, seconds, false);
  }

  /** What the plane has got. */
  private static List<String> blocked(TestDirector on) {
    Blocked blocked = on.last(DirectorEffect.ApplyTable.class).table().blocked();
    List<String> all = new ArrayList<>();
    blocked.everywhere().forEach(prefix -> all.add(text(prefix)));
    blocked.byService().forEach((key, its) -> its.forEach(p -> all.add(text(p) + " in " + key)));
    return all;
  }

  private static String text(Prefix prefix) {
    return Addresses.text(prefix.address()) + "/" + prefix.bits();
  }

  @Test
  void aBlockLastsThroughReloadsRestartsAndOtherOverridesUntilItIsEnded() {
    assertThat(alone.change(block(NET), block("2001:DB8:0::7")).changes())
        .containsExactly(NET + " is blocked", "2001:db8::7/128 is blocked");
    assertThat(alone.change(block(NET)).changes()).isEmpty();
    alone.change(real(DRAIN, "192.0.2.21"));
    alone.change(real(RESET, "192.0.2.21"));
    alone.configure(service()).give(new DirectorInput.FileComplete());
    TestDirector next = restarted(alone, service());
    assertThat(next.all(DirectorEffect.ApplyTable.class).getFirst().table().blocked().everywhere())
        .hasSize(2);

    assertThat(next.change(unblock(NET, null)).changes())
        .containsExactly("the block of " + NET + " has ended");
    assertThat(next.change(unblock(NET, null)).refused()).isNull();
    assertThat(blocked(next)).containsExactly("2001:db8::7/128");
    next.change(ServiceChange.of(RESET, null, null));
    assertThat(next.last(DirectorEffect.StoreOverrides.class))
        .isEqualTo(DirectorEffect.StoreOverrides.NONE);
  }

  @Test
  void aBlockInFrontOfATrackedProgramIsNotReportedAsEffective() {
    String proxy =
        """
        vrrp_track_program nginx {
          port 443
        }
        vrrp_instance proxy {
          interface eth0
          virtual_router_id 51
          virtual_ipaddress {
            192.0.2.9
          }
          track_program {
            nginx
          }
        }
        """;
    TestDirector onlyProxy = TestDirector.of(proxy);
    assertThat(onlyProxy.change(block(NET)).refused()).contains("no effect", "firewall");
    assertThat(onlyProxy.view().overrides().blocks().all()).isEmpty();
    assertThat(onlyProxy.change(ServiceChange.block(NET, null, null, true)).note())
        .contains("no effect");

    assertThat(TestDirector.of(proxy + service()).change(block(NET)).note())
        .contains("no effect on ports of nginx");
    assertThat(alone.change(block(NET)).note()).isNull();
  }

  @Test
  void itExpiresAlsoWhileNoDaemonRuns() {
    alone.change(block(NET, 60));
    alone.pass(59_000);
    assertThat(blocked(alone)).containsExactly(NET);
    var next = new TestDirector();
    next.pass(61_000);
    next.give(new DirectorInput.ChangesRestored(alone.last(DirectorEffect.StoreOverrides.class)));
    assertThat(blocked(next.configure(service()))).isEmpty();

    alone.pass(2_000);
    assertThat(blocked(alone)).isEmpty();
  }

  @Test
  void blocksAreEventsOfTheirOwnAndFailNoCommandThatExpectsAGeneration() {
    long seen = b.view().generation();
    a.change(block(NET));
    talk(a, b);
    b.change(block("::ffff:203.0.113.7", 1));
    b.pass(2_000);

    assertThat(b.all(DirectorEffect.Event.class))
        .map(DirectorEffect.Event::event)
        .filteredOn(JournalEvent.BlocksChanged.class::isInstance)
        .map(event -> ((JournalEvent.BlocksChanged) event).changes())
        .satisfiesExactly(
            shared -> assertThat(shared).isEqualTo(NET + " is blocked"),
            own -> assertThat(own).startsWith("203.0.113.7/32 is blocked until"),
            expired -> assertThat(expired).isEqualTo("the block of 203.0.113.7/32 has ended"));
    var drain = new ServiceChanges(List.of(real(DRAIN, "192.0.2.22")), false, seen, "bob");
    b.change(drain);
    assertThat(drained(b)).containsExactly("22:80");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0.0.0.0/0 | contains everybody",
        "::/0 | contains everybody",
        "192.0.2.16/28 | contains the real server 192.0.2.21",
        "192.0.2.10 | contains the virtual address 192.0.2.10",
        "192.0.2.2 | contains the director 192.0.2.2",
        "10.0.0.0/8 | address 10.9.9.9"
      })
  void blockingLocalHostsOrAllClientsNeedsForce(String network, String why) {
    a.addresses = new HostAddresses(Set.of(ip("10.9.9.9")), Set.of(), Set.of());
    a.pass(1_000);
    assertThat(a.change(block(NET), block(network)).refused()).contains(why, "--force");
    assertThat(blocked(a)).isEmpty();
    a.change(ServiceChange.block(network, null, null, true));
    assertThat(blocked(a)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "198.51.100.7/24, write 198.51.100.0/24",
    "198.51.100.0/33, is not a network",
    "198.51.100.0/, is not a network",
    "198.51, is not a network",
    "198.051.100.7, is not a network",
    "::ffff:198.51.100.0/24, is not a network",
    "fe80::1%1, is not a network",
    "example.org, is not a network",
    "'', is not a network"
  })
  void aBadNetworkChangesNothing(String typed, String why) {
    assertThat(alone.change(real(DRAIN, "192.0.2.21"), block(typed)).refused()).contains(why);
    assertThat(alone.change(unblock(typed, null)).refused()).contains(why);
    assertThat(alone.view().overrides().isEmpty()).isTrue();
  }

  @Test
  void aRemainingBlockIsReportedForAnyNetworkOfALongCommand() {
    alone.change(block(NET));
    ServiceChange[] unblocks =
        IntStream.rangeClosed(0, 100)
            .mapToObj(i -> unblock("198.51." + i + ".7", null))
            .toArray(ServiceChange[]::new);
    assertThat(alone.change(unblocks).note()).contains("still applies", NET);

    alone.change(
        IntStream.range(0, 10)
            .mapToObj(i -> block("198.51." + i + ".0/24"))
            .toArray(ServiceChange[]::new));
    assertThat(alone.change(unblocks).note()).hasLineCount(5);
  }

  @Test
  void aBlockOfOneServiceIsEndedWithOrWithoutItsName() {
    ServiceChange inOne = ServiceChange.block(NET, "192.0.2.11", null, false);
    alone.change(inOne);
    assertThat(blocked(alone)).containsExactly(NET + " in 192.0.2.11:80/tcp");
    assertThat(alone.change(unblock(NET, "192.0.2.10")).changes()).isEmpty();
    assertThat(alone.change(unblock("198.51.100.7", null)).note()).contains("still applies", NET);
    assertThat(alone.change(unblock(NET, null), inOne).changes()).isEmpty();
    assertThat(alone.change(ServiceChange.block(NET, "web", null, false)).refused())
        .contains("no service 'web'");
    assertThat(alone.change(ServiceChange.block("::1", "192.0.2.11", null, false)).refused())
        .contains("another IP version");

    alone.configure(service());
    assertThat(blocked(alone)).isEmpty();
    assertThat(alone.change(unblock(NET, "192.0.2.11")).changes()).hasSize(1);
  }

  @Test
  void whatThePlaneRefusesIsUndone() {
    alone.tableRefusal = "out of memory";
    assertThat(alone.change(block(NET)).refused()).contains("out of memory");
    assertThat(alone.view().overrides().isEmpty()).isTrue();
  }

  @Test
  void ipvsRefusesBlocksAndReportsStoredOnes() {
    alone.change(block(NET));
    var ipvs = new TestDirector();
    ipvs.opensPlane = false;
    ipvs.give(new DirectorInput.ChangesRestored(alone.last(DirectorEffect.StoreOverrides.class)));
    ipvs.configure(service()).give(new DirectorInput.PlaneOpened(true));

    assertThat(ipvs.change(block("203.0.113.7")).refused()).contains("IPVS", "firewall");
    assertThat(ipvs.warnings(ProblemCode.CHANGE_REFUSED)).hasSize(1);
    ipvs.change(unblock(NET, null));
    assertThat(ipvs.warnings(ProblemCode.CHANGE_REFUSED)).isEmpty();
  }

  @Test
  void allSitesGetABlockAndTheLaterOfTwoChangesWins() {
    a.configure(site("north", "") + FILE);
    b.configure(site("south", "") + FILE);
    a.change(block(NET), block("203.0.113.7", 30));
    talk(a, b);
    assertThat(blocked(b)).containsExactly(NET, "203.0.113.7/32");

    a.change(block(NET, 600));
    b.pass(1_000);
    b.change(unblock(NET, null));
    talk(a, b);
    assertThat(blocked(a)).containsExactly("203.0.113.7/32").isEqualTo(blocked(b));
    a.pass(30_000);
    b.pass(30_000);
    talk(a, b);
    assertThat(blocked(a)).isEmpty();
    assertThat(blocked(b)).isEmpty();
  }

  @Test
  void blocksAndSharedDrainsLeaveEachOtherAlone() {
    a.change(block(NET), ServiceChange.block(NET, "192.0.2.10", null, false));
    a.change(real(DRAIN, "192.0.2.22"));
    talk(a, b);
    assertThat(drained(b)).containsExactly("22:80");
    b.change(real(RESET, "192.0.2.22"));
    b.change(real(RESET, "192.0.2.22"));
    b.change(ServiceChange.of(RESET, "192.0.2.10", null));
    b.give(new DirectorInput.FileComplete());
    talk(a, b);
    assertThat(drained(a)).isEmpty();
    assertThat(blocked(a)).hasSize(2);

    b.change(ServiceChange.of(RESET, null, null));
    talk(a, b);
    assertThat(blocked(a)).isEmpty();
  }

  @Test
  void aLocalChangeLastsUntilTheNextSharedOne() {
    a.change(block(NET));
    talk(a, b);
    b.change(new ServiceChanges(List.of(unblock(NET, null)), false, null, "bob", true));
    talk(a, b);
    TestDirector next = restarted(b, FILE);
    hear(next, a);
    assertThat(blocked(a)).containsExactly(NET);
    assertThat(blocked(next)).isEmpty();

    a.change(block(NET));
    hear(next, a);
    assertThat(blocked(next)).containsExactly(NET);
  }

  private void hearPeerWith(SharedChangesReport changes) {
    a.hear(
        TestDirector.peer(
            Stage.IN_STEP,
            new DirectorSummary(
                "lb2",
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
                changes,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
  }

  @Test
  void anInvalidBlockFromAPeerIsIgnored() {
    Map<Item, String> values =
        Map.of(
            new Item(Item.ANY, Item.ANY, NET, Aspect.BLOCK), "soon",
            new Item(Item.ANY, Item.ANY, "198.51.100.7/8", Aspect.BLOCK), "forever",
            new Item(Item.ANY, "web", NET, Aspect.BLOCK), "forever");
    hearPeerWith(
        new SharedChangesReport(
            true, SharedChangeSet.EMPTY.with(values, "bob", 1, 1), Map.of(), "", true));

    assertThat(blocked(a)).isEmpty();
    assertThat(a.warnings(ProblemCode.CHANGE_REFUSED)).singleElement().asString().contains(NET);
  }

  @Test
  void twentyThousandAreSharedAndEndedAtOnce() {
    a.change(
        IntStream.range(0, 20_000)
            .mapToObj(i -> block("100.64." + (i >> 8) + "." + (i & 255)))
            .toArray(ServiceChange[]::new));
    hear(b, a);
    assertThat(blocked(b)).hasSize(20_000);
    assertThat(b.change(block(NET)).refused()).contains("more than 20000 blocks");

    b.change(ServiceChange.of(RESET, null, null));
    hear(a, b);
    assertThat(blocked(a)).isEmpty();
  }
}
