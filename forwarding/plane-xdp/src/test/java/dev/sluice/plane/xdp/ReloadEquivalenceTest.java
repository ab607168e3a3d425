package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.options.IpvsCompatibility;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.XdpMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A plane that had one table and was given another one serves clients as one that had the other
 * from the start. Both are made of a seed; {@code -Dsluice.plane.seed=N} runs one alone.
 */
@Tag("xdp")
class ReloadEquivalenceTest {
  private static final int SEEDS = 30;

  /** Among those that a run draws for itself. */
  private static final int DRAWN = 10;

  /** In IPVS's own order a server's place depends on when it came. */
  private static final PlaneOptions PLANE =
      new PlaneOptions(
          "test",
          XdpMode.AUTO,
          List.of(),
          4096,
          1024,
          64,
          1000,
          1 << 16,
          16384,
          IpvsCompatibility.SLUICE);

  private static final int CLIENTS = 60;
  private static final int MAX_WEIGHT = 3;

  private static final List<VirtualServer.Key> KEYS =
      List.of(
          Rig.key(Protocol.TCP, "192.0.2.10", 80),
          Rig.key(Protocol.TCP, "192.0.2.10", 443),
          Rig.key(Protocol.TCP, "192.0.2.11", 80),
          Rig.key(Protocol.TCP, "192.0.2.12", 80));

  /** {@code lblc} and {@code lblcr} remember, {@code twos} draws. */
  private static final List<SchedulerKind> SCHEDULERS =
      List.of(
          SchedulerKind.RR,
          SchedulerKind.WRR,
          SchedulerKind.LC,
          SchedulerKind.WLC,
          SchedulerKind.SED,
          SchedulerKind.SH,
          SchedulerKind.DH,
          SchedulerKind.MH,
          SchedulerKind.MAGLEV);

  @Test
  void aReloadLeadsWhereAStartLeads() {
    Long only = Long.getLong("sluice.plane.seed");
    long drawn = Long.getLong("sluice.seed", 1_000_000);
    LongStream seeds =
        only != null
            ? LongStream.of(only)
            : LongStream.concat(
                LongStream.rangeClosed(1, SEEDS), LongStream.range(drawn, drawn + DRAWN));
    seeds.forEach(ReloadEquivalenceTest::compare);
  }

  @Test
  void aReloadThatChangesOnlyThePersistenceTakesEffect() {
    try (Rig rig = Rig.open(PLANE)) {
      rig.apply(web(Persistence.NONE));
      assertThat(serversOfOneClient(rig, 20_000)).containsExactlyInAnyOrder(11, 12);
      rig.apply(web(new Persistence(300, 32)));
      assertThat(serversOfOneClient(rig, 20_100)).hasSize(1).isSubsetOf(11, 12);
      rig.apply(web(Persistence.NONE));
      assertThat(serversOfOneClient(rig, 20_200)).containsExactlyInAnyOrder(11, 12);
    }
  }

  private static ServiceTable web(Persistence persistence) {
    List<Real> reals = List.of(Rig.real(11, 1), Rig.real(12, 1));
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                Rig.WEB, Scheduling.of("rr"), persistence, Features.NONE, reals)));
  }

  private static List<Integer> serversOfOneClient(Rig rig, int firstPort) {
    return IntStream.range(firstPort, firstPort + 4)
        .mapToObj(port -> Frame.tcp().from("198.51.100.1", port).flags(Frame.SYN))
        .map(syn -> rig.send(Hook.XDP, syn).server())
        .distinct()
        .toList();
  }

  private static void compare(long seed) {
    Random random = new Random(seed);
    ServiceTable first = table(random);
    ServiceTable second = table(random);
    List<List<Integer>> fresh = choices(second);
    List<List<Integer>> reloaded = choices(first, second);
    for (int i = 0; i < KEYS.size(); i++) {
      VirtualServer.Key key = KEYS.get(i);
      boolean exact =
          second.services().stream()
              .filter(s -> s.key().equals(key))
              .noneMatch(s ->
                  SchedulerKind.named(s.scheduler()).orElseThrow().family()
                      != SchedulerKind.Family.HASH);
      String what = "-Dsluice.plane.seed=%d, %s".formatted(seed, key);
      if (exact) {
        assertThat(reloaded.get(i)).as(what).isEqualTo(fresh.get(i));
      } else {
        // The beginning of a turn may differ; the servers' shares may not.
        var more = new TreeMap<Integer, Integer>();
        reloaded.get(i).forEach(server -> more.merge(server, 1, Integer::sum));
        fresh.get(i).forEach(server -> more.merge(server, -1, Integer::sum));
        assertThat(more.values())
            .as("%s: more connections than after a start: %s", what, more)
            .allSatisfy(n -> assertThat(n).isBetween(-MAX_WEIGHT, MAX_WEIGHT));
      }
    }
  }

  /** The server of each client, by service, after all tables were applied in turn; 0: none. */
  private static List<List<Integer>> choices(ServiceTable... tables) {
    try (Rig rig = Rig.open(PLANE)) {
      for (ServiceTable table : tables) {
        rig.apply(table);
        rig.plane.tick();
      }
      List<List<Integer>> all = new ArrayList<>();
      for (VirtualServer.Key key : KEYS) {
        all.add(IntStream.range(0, CLIENTS).mapToObj(client -> choice(rig, key, client)).toList());
      }
      return all;
    }
  }

  private static int choice(Rig rig, VirtualServer.Key key, int client) {
    Frame syn =
        Frame.tcp()
            .from("198.51.100." + (1 + client), 40_000 + client)
            .at(key.address().getHostAddress(), key.port());
    Outcome outcome = rig.send(Hook.XDP, syn.flags(Frame.SYN));
    return outcome.forwarded(Hook.XDP) ? outcome.server() : 0;
  }

  private static ServiceTable table(Random random) {
    List<ServiceTable.Service> services = new ArrayList<>();
    for (VirtualServer.Key key : KEYS) {
      if (random.nextInt(4) == 0) {
        continue;
      }
      SchedulerKind scheduler = SCHEDULERS.get(random.nextInt(SCHEDULERS.size()));
      // As in IPVS, mh refuses the clients of a server that had a weight and lost it.
      int least = scheduler == SchedulerKind.MH ? 1 : 0;
      List<Real> reals = new ArrayList<>();
      for (int server = 11; server < 17; server++) {
        if (random.nextBoolean()) {
          reals.add(Rig.real(server, least + random.nextInt(MAX_WEIGHT)));
        }
      }
      Collections.shuffle(reals, random);
      services.add(SampleServices.of(key, scheduler.label(), reals));
    }
    Collections.shuffle(services, random);
    return new ServiceTable(services, List.of());
  }
}
